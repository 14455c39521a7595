import type { Notify } from "../../engine/model/job-spec.ts";
import { mailReceivers } from "../notifications/mail-receivers.ts";

type Mail = { readonly notify: readonly Notify[]; readonly warnings: readonly string[] };

export const MAIL_OPTIONS = ["mail-user", "mail-type"];

const UNDELIVERABLE = "this cluster cannot send email to that address (nl help email)";

/** As in Slurm, no email is sent without `--mail-type`, and `END` includes a failure. */
export async function readMailOptions(
  options: ReadonlyMap<string, string>,
  readDomains: () => Promise<readonly string[]>,
): Promise<Mail> {
  const [user, type] = MAIL_OPTIONS.map((option) => options.get(option));
  const types = type?.toUpperCase().split(",") ?? [];
  if ((user ?? type) === undefined || types.includes("NONE")) return { notify: [], warnings: [] };
  if (user === undefined) return ignored(`--mail-type=${type}`, "add --mail-user=ADDRESS");
  const receivers = mailReceivers(user, await readDomains());
  if (receivers.length === 0) return ignored(`--mail-user=${user}`, UNDELIVERABLE);
  const when = types.includes("END") || types.includes("ALL") ? "any" : "failure";
  if (when === "failure" && !types.includes("FAIL")) {
    return ignored(`--mail-user=${user}`, "add END or FAIL to --mail-type");
  }
  const others = types.filter((one) => one !== "END" && one !== "FAIL").join(",");
  return {
    notify: receivers.map((to) => ({ to, when, secret: "" })),
    warnings: others === "" ? [] : [`--mail-type=${others}: nl sends email only when the job ends`],
  };
}

const ignored = (option: string, hint: string): Mail => ({
  notify: [],
  warnings: [`${option} is ignored: ${hint}`],
});
