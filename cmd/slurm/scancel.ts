import type { Client, SlurmSelector } from "../../engine/client/client.ts";
import type { Result } from "../../engine/lib/result.ts";
import { type NlError, nlError } from "../../engine/model/error-code.ts";
import { slurmJobId } from "../../engine/model/ids.ts";
import { EXIT_FAILED, reportError } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import {
  formatJobId,
  listSlurmJobs,
  parseSelector,
  type SlurmRow,
  unixUser,
} from "./list-slurm-jobs.ts";
import type { SlurmRun } from "./run-slurm-command.ts";
import { declareOptions, SlurmOptions, splitList, unsupported } from "./slurm-options.ts";
import { parseStates, type SlurmState } from "./slurm-states.ts";

type Change = (jobId: string) => Promise<Result<unknown, NlError>>;

const OPTIONS = declareOptions("batch:b me quiet:Q", "name:n signal:s state:t user:u");

const CANCELLABLE: readonly SlurmState[] = ["PENDING", "RUNNING"];
const AT_ONCE = 1_000;
const REPORTED_MAX = 10;

export const scancel: SlurmRun = (words, context) => {
  const { world } = context;
  const options = new SlurmOptions(words, { options: OPTIONS });
  const selectors = options.operands.flatMap(splitList).map(parseSelector);
  checkSelection(options, selectors);
  const signal = options.last("signal") ?? "KILL";
  const isCancel = /^(?:(?:SIG)?KILL|9)$/i.test(signal);
  if (!isCancel && !options.has("batch")) {
    throw unsupported("--signal without --batch", "only the batch script can receive a signal");
  }
  // An operator must name the users or the ids to cancel the jobs of others.
  const isOwn = options.has("me") || (selectors.length === 0 && !options.has("user"));
  const users = [...options.list("user"), ...(isOwn ? [unixUser(world.env)] : [])];
  const names = options.list("name");
  const states = options.has("state") ? parseStates(options.list("state")) : CANCELLABLE;
  return withClient(context, async (client) => {
    const list = async (): Promise<readonly SlurmRow[]> => {
      const filter = { selectors, users, names, finishedSince: Number.MAX_SAFE_INTEGER };
      const rows = await listSlurmJobs(client, filter, world.env);
      return rows.filter(({ slurmState }) => states.includes(slurmState));
    };
    const unknown = options.has("quiet") ? [] : await unknownIds(client, selectors, world);
    const wholeIds = new Set(selectors.flatMap(({ id, tasks }) => (tasks.length === 0 ? id : [])));
    const isWhole = ({ arrayId }: SlurmRow): boolean =>
      arrayId !== 0 && !options.has("state") && (selectors.length === 0 || wholeIds.has(arrayId));
    const failures = isCancel
      ? await cancelAll(client, list, isWhole)
      : await changeEach(runningIds(await list()), (id) => client.signalJob(id, signal));
    const errors = [...unknown, ...failures];
    for (const error of errors.slice(0, REPORTED_MAX)) reportError(error, world, null);
    return errors.length === 0 ? 0 : EXIT_FAILED;
  });
};

/** An empty shell variable must not select every job. */
function checkSelection(options: SlurmOptions, selectors: readonly SlurmSelector[]): void {
  const hasFilter = ["me", "name", "state", "user"].some((name) => options.has(name));
  if (selectors.length > 0 || (options.operands.length === 0 && hasFilter)) return;
  throw new UsageError("no job is specified", "give job ids, --me, --user, --name or --state");
}

const runningIds = (rows: readonly SlurmRow[]): readonly string[] =>
  rows.flatMap(({ jobId, slurmState }) => (slurmState === "RUNNING" ? jobId : []));

async function unknownIds(
  client: Client,
  selectors: readonly SlurmSelector[],
  world: World,
): Promise<readonly NlError[]> {
  if (selectors.length === 0) return [];
  const rows = await listSlurmJobs(client, { selectors }, world.env);
  const known = new Set(rows.flatMap(({ id, arrayId }) => [id, arrayId]));
  const unknown = selectors.filter(({ id }) => !known.has(id));
  return unknown.map(({ id, tasks }) => {
    const what = tasks.length === 0 ? `job ${id}` : `such element of job ${id}`;
    return nlError("not_found", `there is no ${what}`, "list jobs: squeue");
  });
}

/** An array creates its elements gradually, and cancelling some makes it create the next. */
async function cancelAll(
  client: Client,
  list: () => Promise<readonly SlurmRow[]>,
  isWhole: (row: SlurmRow) => boolean,
): Promise<readonly NlError[]> {
  const done = new Set<string>();
  for (;;) {
    const rows = await list();
    const targets = rows.map((row) => (isWhole(row) ? slurmJobId(row.arrayId) : row.jobId));
    const fresh = [...new Set(targets)].filter((id) => id !== "" && !done.has(id));
    const errors = await changeEach(fresh, (id) => client.cancelJob(id));
    const uncreated = rows[targets.indexOf("")];
    if (uncreated === undefined || errors.length > 0) return errors;
    if (fresh.length === 0) return [notCreated(uncreated)];
    for (const id of fresh) done.add(id);
  }
}

const notCreated = (row: SlurmRow): NlError =>
  nlError(
    "wrong_state",
    `${formatJobId(row)} was not cancelled: too many elements wait before it`,
    `retry later, or cancel the whole array: scancel ${row.arrayId}`,
  );

/** A job that has finished in the meantime is no error. */
async function changeEach(ids: readonly string[], change: Change): Promise<readonly NlError[]> {
  const errors: NlError[] = [];
  for (let at = 0; at < ids.length; at += AT_ONCE) {
    for (const result of await Promise.all(ids.slice(at, at + AT_ONCE).map(change))) {
      if (!result.ok && result.error.code !== "already_over") errors.push(result.error);
    }
  }
  return errors;
}
