import type { ArgsDef } from "citty";
import type { Client, Job, JobSelection } from "../../../engine/client/client.ts";
import { JOB_STATES } from "../../../engine/model/jobs/run-facts.ts";
import { switchFlag, valueFlag } from "../../cli/command.ts";
import { idArguments } from "../../cli/input/id-arguments.ts";
import { periodFlags, timeArg } from "../../cli/input/time-flags.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { CommandContext, World } from "../../cli/world.ts";
import { resolveJobId, resolveLatestRun } from "../submit/resolve-job-id.ts";
import { markedPages } from "./current-jobs.ts";
import { jobPages } from "./job-pages.ts";
import type { Replaced } from "./replacements.ts";
import { resolveSelection } from "./resolve-selection.ts";

/** The flags that select jobs, shared by every command that takes a set of jobs. */
export const SELECT_ARGS = {
  all: switchFlag("Select all jobs that the command applies to"),
  state: valueFlag("STATE", "Filter by state; may be repeated", "s"),
  node: valueFlag("NODE", "Filter by node"),
  name: valueFlag("NAME", "Filter by name; * matches any text"),
  owner: valueFlag("USER", "Filter by the user that submitted the job"),
  label: valueFlag("KEY=VALUE", "Filter by label; may be repeated", "l"),
  since: timeArg("Select jobs submitted since this time"),
  until: timeArg("Select jobs submitted before this time"),
  command: valueFlag("TEXT", "Filter by text in the command line"),
  flow: valueFlag("FLOW", "Select the jobs of this flow"),
  array: valueFlag("ID", "Select the elements of this array"),
} as const satisfies ArgsDef;

export const SELECT_REPEAT: readonly string[] = ["state", "label"];

/** Options of a command that takes a set of jobs: ids, names, `-`, or a selection. */
export const SOME_JOBS = {
  args: SELECT_ARGS,
  repeat: SELECT_REPEAT,
  positionals: {
    name: "ID",
    min: 1,
    max: Number.POSITIVE_INFINITY,
    orFlags: Object.keys(SELECT_ARGS),
  },
} as const;

export type Selected = {
  readonly id: string;
  /** The listed job; null if it was specified by id. */
  readonly job: Job | null;
  /** It was specified by its name, and stands for the latest run of each of its elements. */
  readonly isByName?: boolean;
  /** What reruns that match the same filter have replaced of it. Set only with `marksReplaced`. */
  readonly replaced?: Replaced;
};

type Wanted = {
  /** The states that the command applies to, and the default filter when --state is not given. */
  readonly states: readonly string[];
  readonly selects?: JobSelection;
  readonly marksReplaced?: boolean;
};

type Finder = Pick<Client, "listJobs" | "listNodes" | "getFlow" | "getJob">;

/** The jobs that a command line specifies, a page at a time. */
export async function* selectedJobs(
  client: Finder,
  context: CommandContext,
  { states, selects = {}, marksReplaced = false }: Wanted,
): AsyncGenerator<readonly Selected[]> {
  const { invocation, world } = context;
  if (isSelection(invocation)) {
    const given = { ...selectionOf(invocation, world, states), ...selects };
    const selection = await resolveSelection(client, given, world);
    if (marksReplaced) return yield* markedPages(client, selection);
    for await (const { jobs } of jobPages(client, selection)) {
      yield jobs.map((job) => ({ id: job.id, job }));
    }
    return;
  }
  const ids = await idArguments(invocation, world);
  const isTyped = new Set(invocation.positionals);
  const resolve = async (word: string): Promise<Selected> => {
    if (!isTyped.has(word)) return { id: word, job: null };
    if (selects.latestRuns) return { ...(await resolveLatestRun(client, word)), job: null };
    return { id: await resolveJobId(client, word), job: null };
  };
  const found = await Promise.all(ids.map(resolve));
  // Two words may mean the same job.
  yield [...new Map(found.map((one) => [one.id, one])).values()];
}

/** Whether exactly one job is specified, so that the result is not a list. */
export const isOneWord = ({ positionals }: Invocation): boolean =>
  positionals.length === 1 && positionals[0] !== "-";

/** True if flags select the jobs, false if ids are given. Throws if both are used. */
export function isSelection(invocation: Invocation): boolean {
  if (invocation.positionals.length === 0) return true;
  const flag = Object.keys(SELECT_ARGS).find((name) => invocation.isGiven(name));
  if (flag === undefined) return false;
  throw new UsageError(`ids cannot be combined with --${flag}`, "use either ids or filter flags");
}

/** Converts the flags to the filter of a list request. */
export function selectionOf(
  invocation: Invocation,
  world: World,
  states: readonly string[],
): JobSelection {
  const wanted = invocation.list("state").flatMap((text) => text.split(","));
  for (const state of wanted) {
    if (JOB_STATES.some((known) => known === state)) continue;
    throw new UsageError(`unknown state "${state}"`, `one of: ${JOB_STATES.join(", ")}`);
  }
  const labels = [...invocation.list("label")];
  const nameless = labels.find((label) => label.startsWith("="));
  if (nameless !== undefined) throw new UsageError(`"${nameless}" is not KEY=VALUE`);
  const owner = invocation.text("owner");
  if (owner === "") throw new UsageError("--owner is empty", "give the name of a user");
  const { since, until } = periodFlags(invocation, world);
  return {
    states: wanted.length > 0 ? wanted : [...states],
    nodeId: invocation.text("node") ?? "",
    name: invocation.text("name") ?? "",
    ...(owner !== null && { owner }),
    labels,
    submittedSince: since,
    submittedBefore: until,
    command: invocation.text("command") ?? "",
    flow: invocation.text("flow") ?? "",
    array: invocation.text("array") ?? "",
  };
}
