import type { UnixMillis } from "../../model/ids.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** The limits on one user's or project's jobs. 0 means no limit. */
export type Quota = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** A user name, `*` as the default for users without a quota, or `project=NAME`. */
  id: word(),
  /** Limit on assigned or running jobs. */
  running: number(),
  /** Limit on unfinished jobs. */
  jobs: number(),
  /** The relative fair-share weight in a full cluster. 0 means 1. */
  share: number(),
  updatedAt: number<UnixMillis>(),
  principal: word(),
};

export const QUOTA = recordKind<Quota>({
  name: "quota",
  number: 32,
  level: 3,
  deletion: "by-command",
  isRestored: true,
  fields: FIELDS,
});

export const EVERYBODY = "*";

/** The label that groups jobs of several users under one quota. */
export const PROJECT_LABEL = "project";

/** The subjects that a job counts against: its owner, such as `user/alice`, and its project. */
export const quotaSubjectsOf = (job: {
  readonly principal: string;
  readonly spec: { readonly project: string };
}): readonly string[] =>
  job.spec.project === "" ? [job.principal] : [job.principal, job.spec.project];

/** Undefined if no quota applies to the subject. */
export function quotaOf(quotas: ReadonlyMap<string, Quota>, subject: string): Quota | undefined {
  if (quotas.size === 0) return undefined;
  if (!subject.startsWith("user/")) return quotas.get(subject);
  return quotas.get(subject.slice("user/".length)) ?? quotas.get(EVERYBODY);
}
