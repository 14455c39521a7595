import type { Attempt, Job } from "../../client/client.ts";

/** A job as REST and events encode it. The screens use the client's `Job` type instead. */
export type JobRecord = Omit<
  Job,
  | ("nodeId" | "principal" | "exitCode" | "submittedAt" | "startedAt" | "finishedAt")
  | keyof Links
  | "attempts"
> &
  Partial<Links> & {
    readonly node: string | null;
    readonly by: string;
    readonly exitCode: number | null;
    readonly submittedAt: string;
    readonly startedAt: string | null;
    readonly finishedAt: string | null;
    readonly attempts?: readonly AttemptRecord[];
  };

type AttemptRecord = Omit<Attempt, "exitCode" | "assignedAt" | "startedAt" | "finishedAt"> & {
  readonly exitCode: number | null;
  readonly assignedAt: string | null;
  readonly startedAt: string | null;
  readonly finishedAt: string | null;
};

/** A job's links to other jobs, present only where they apply. */
type Links = Pick<Job, "flow" | "rerunOf" | "array" | "arrayIndex" | "elements">;

const ALONE: Links = { flow: "", rerunOf: "", array: "", arrayIndex: 0, elements: undefined };

export function jobOf(record: JobRecord): Job {
  const submittedAt = millisOf(record.submittedAt);
  return {
    ...ALONE,
    ...record,
    nodeId: record.node ?? "",
    principal: record.by,
    exitCode: record.exitCode ?? undefined,
    submittedAt,
    startedAt: millisOf(record.startedAt),
    finishedAt: millisOf(record.finishedAt),
    // Records have timestamps instead of log indexes, and both sort the same way.
    submittedIndex: submittedAt,
    updatedIndex: 0,
    attempts: (record.attempts ?? []).map(attemptOf),
  };
}

const attemptOf = (record: AttemptRecord): Attempt => ({
  ...record,
  exitCode: record.exitCode ?? undefined,
  assignedAt: millisOf(record.assignedAt),
  startedAt: millisOf(record.startedAt),
  finishedAt: millisOf(record.finishedAt),
});

const millisOf = (time: string | null): number => (time === null ? 0 : Date.parse(time));
