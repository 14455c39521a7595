import type { Client, SlurmCursor, SlurmJob, SlurmSelector } from "../../engine/client/client.ts";
import { SLURM_ID_MAX } from "../../engine/model/ids.ts";
import { loginNames } from "../access/user-name.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { parseArrayIndexes } from "../jobs/submit/array-indexes.ts";
import { type SlurmState, slurmState } from "./slurm-states.ts";

/** A job, an element, or several elements that have not started. */
export type SlurmRow = SlurmJob & {
  /** The owner: the Unix name for the caller, and otherwise the name in the cluster. */
  readonly user: string;
  readonly slurmState: SlurmState;
  /** `4` or `4-7,9%2`; empty unless it is in an array. */
  readonly tasks: string;
};

/** An absent or empty list matches every job. */
type Filter = {
  readonly selectors?: readonly SlurmSelector[];
  readonly users?: readonly string[];
  readonly names?: readonly string[];
  readonly finishedSince?: number;
};

/** Reads `123`, `123_4` or `123_[4-7,9]`. */
export function parseSelector(text: string): SlurmSelector {
  const [, digits, list] = /^(\d{1,10})(?:_(\d+|\[.+\]))?$/.exec(text) ?? [];
  const id = Number(digits);
  const tasks = list === undefined ? [] : parseArrayIndexes(list)?.items.map(Number);
  if (id <= SLURM_ID_MAX && tasks?.every((task) => task <= SLURM_ID_MAX)) return { id, tasks };
  throw new UsageError(`"${text}" is not a job id`, "write 123, 123_4 or 123_[4-7]");
}

/** Programs select their own jobs by this name. */
export const unixUser = (env: World["env"]): string =>
  env["USER"] || (loginNames(env)[0] ?? `${process.getuid?.()}`);

export async function listSlurmJobs(
  client: Client,
  { selectors = [], users = [], names = [], finishedSince = 0 }: Filter,
  env: World["env"],
): Promise<readonly SlurmRow[]> {
  const ownName = unixUser(env);
  const ownNames = [ownName, ...loginNames(env), `${process.getuid?.()}`];
  // Another user of the cluster may have the caller's Unix name.
  const others = users.filter((user) => !ownNames.includes(user));
  const rows: SlurmRow[] = [];
  let cursor: SlurmCursor | undefined;
  do {
    const request = { selectors: [...selectors], finishedSince, cursor };
    const { jobs, caller, next } = orFail(await client.listSlurmJobs(request));
    const principals = others.map((user) => `user/${user}`);
    if (others.length < users.length) principals.push(caller);
    const wanted = jobs.filter(
      (job) => allows(principals, job.principal) && allows(names, job.name),
    );
    for (const job of wanted) rows.push(toRow(job, job.principal === caller ? ownName : null));
    cursor = next;
  } while (cursor !== undefined);
  return rows;
}

const allows = (list: readonly string[], value: string): boolean =>
  list.length === 0 || list.includes(value);

const toRow = (job: SlurmJob, ownName: string | null): SlurmRow => ({
  ...job,
  user: ownName ?? job.principal.replace(/^user\//, ""),
  slurmState: slurmState(job),
  tasks: job.arrayId === 0 ? "" : `${job.task}`,
});

export function formatJobId({ id, arrayId, tasks }: SlurmRow): string {
  if (arrayId === 0) return `${id}`;
  return /\D/.test(tasks) ? `${arrayId}_[${tasks}]` : `${arrayId}_${tasks}`;
}

/** Makes one row of the pending elements of each array. */
export function collapsePending(rows: readonly SlurmRow[]): readonly SlurmRow[] {
  const groups = Map.groupBy(rows, (row) =>
    row.arrayId !== 0 && row.slurmState === "PENDING" ? row.arrayId : row,
  );
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined || group.length === 1) return group;
    const limit = first.maxParallel > 0 ? `%${first.maxParallel}` : "";
    const tasks = formatRanges(group.map(({ task }) => task)) + limit;
    return { ...first, id: first.arrayId, tasks };
  });
}

function formatRanges(numbers: readonly number[]): string {
  const sorted = numbers.toSorted((a, b) => a - b);
  const parts = sorted.map((number, at) => {
    if (sorted[at - 1] !== number - 1) return `,${number}`;
    return sorted[at + 1] === number + 1 ? "" : `-${number}`;
  });
  return parts.join("").slice(1);
}
