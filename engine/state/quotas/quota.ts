import type { UnixMillis } from "../../model/ids.ts";
import { number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** What the jobs of one user may take of the cluster. 0 = no limit. */
export type Quota = {
  /** The name of a user, `*` for everybody without a quota of their own, or `project=NAME`. */
  readonly id: string;
  /** Jobs that have a node. */
  readonly running: number;
  /** Jobs that are not over. */
  readonly jobs: number;
  /** How much of a full cluster is theirs, beside the shares of the others; 0 = 1. */
  readonly share: number;
  readonly updatedAt: UnixMillis;
  readonly principal: string;
};

export const QUOTA = recordKind<Quota>({
  name: "quota",
  number: 32,
  level: 3,
  goes: "by-command",
  isRestored: true,
  fields: {
    id: word(),
    running: number(),
    jobs: number(),
    share: number(),
    updatedAt: number(),
    principal: word(),
  },
});

export const EVERYBODY = "*";

/** The label by which jobs of several users count together. */
export const PROJECT_LABEL = "project";

/** For whom a job counts: its user, such as `user/alice`, and its project. */
export const quotaSubjectsOf = (job: {
  readonly principal: string;
  readonly spec: { readonly project: string };
}): readonly string[] =>
  job.spec.project === "" ? [job.principal] : [job.principal, job.spec.project];

/** Undefined: nothing is said of them. */
export function quotaOf(quotas: ReadonlyMap<string, Quota>, subject: string): Quota | undefined {
  if (quotas.size === 0) return undefined;
  if (!subject.startsWith("user/")) return quotas.get(subject);
  return quotas.get(subject.slice("user/".length)) ?? quotas.get(EVERYBODY);
}
