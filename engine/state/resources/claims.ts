import type { JobSpec } from "../../model/job-spec.ts";

/** The name under which GPUs are counted. No named resource can have it. */
export const GPU = "gpu";

/** What each attempt of a job needs of one countable resource. */
export type Claim = { readonly name: string; readonly amount: number | "all" };

export function claimsOf({ gpus, reserve }: JobSpec): readonly Claim[] {
  const named = reserve.map((text): Claim => {
    const [name = "", amount = "1"] = text.split("=");
    return { name, amount: Number(amount) };
  });
  if (gpus === "") return named;
  return [{ name: GPU, amount: gpus === "all" ? gpus : Number(gpus) }, ...named];
}
