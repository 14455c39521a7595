import type { Job, JobSelection } from "../../../engine/client/client.ts";
import { JOB_STATES } from "../../../engine/model/jobs/run-facts.ts";
import {
  type Args,
  flagNames,
  givenFlag,
  isAnyGiven,
  listFlag,
  switchFlag,
  valueFlag,
} from "../../cli/args.ts";
import { periodFlags, timeArg } from "../../cli/input/time-flags.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import { DATE_ARGS } from "../../schedules/named-run.ts";

/** The flags that select jobs, shared by every command that takes a set of jobs. */
export const SELECT_ARGS = {
  all: switchFlag("Select all jobs that the command applies to"),
  state: listFlag("STATE", "Filter by state; may be repeated", "s"),
  node: valueFlag("NODE", "Filter by node"),
  name: valueFlag("NAME", "Filter by name; * matches any text"),
  owner: valueFlag("USER", "Filter by the user that submitted the job"),
  label: listFlag("KEY=VALUE", "Filter by label; may be repeated", "l"),
  since: timeArg("Select jobs submitted since this time"),
  until: timeArg("Select jobs submitted before this time"),
  command: valueFlag("TEXT", "Filter by text in the command line"),
  flow: valueFlag("FLOW", "Select the jobs of this flow"),
  array: valueFlag("ID", "Select the elements of this array"),
};

/** For commands that read one job. */
export const STEP_ARGS = {
  flow: valueFlag(
    "FLOW",
    "Use the latest run of the named step in this flow, or else of all its steps",
  ),
  ...DATE_ARGS,
};

/** The words, the filter and the date with which a command line selects jobs. */
export type SelectionArgs = Args<typeof SELECT_ARGS & typeof DATE_ARGS>;

/** Options of a command that takes a set of jobs: ids, names, `-`, or a selection. */
export const SOME_JOBS = {
  args: SELECT_ARGS,
  positionals: {
    name: "ID",
    min: 1,
    max: Number.POSITIVE_INFINITY,
    orFlags: flagNames(SELECT_ARGS),
  },
} as const;

export type Selected = {
  readonly id: string;
  /** The listed job; null if it was specified by id. */
  readonly job: Job | null;
  /** It was specified by its name, and stands for the latest run of each of its elements. */
  readonly isByName?: boolean;
  /** The job that came with its word. */
  readonly known?: Job | undefined;
  /** For a word: it, and the reruns of its elements that a name includes, as far as they run. */
  readonly unfinishedIds?: readonly string[];
  /** For a word: the run of the job that has every element. */
  readonly wholeJobId?: string;
  /** With `marksReplaced`, what matching reruns have replaced: all, or these elements. */
  readonly replaced?: "all" | ReadonlySet<number>;
  /** The state of an array without its replaced elements. */
  readonly remainingState?: string;
  /** With `expandsArrays`: the latest elements, unless they are too many. */
  readonly elements?: readonly Job[];
};

/** Whether exactly one job is specified, so that the result is not a list. */
export const isOneWord = ({ positionals }: Args): boolean =>
  positionals.length === 1 && positionals[0] !== "-";

/** Whether flags select the jobs, and no word does. */
export const isSelection = ({ positionals }: Args): boolean => positionals.length === 0;

/** Whether a word or a date names what the command acts on. */
export const isNamed = (args: SelectionArgs): boolean =>
  !isSelection(args) || args.date !== undefined;

/** Whether flags other than those in `except` select among the jobs of a run. */
export const hasFilter = (args: SelectionArgs, ...except: (keyof typeof SELECT_ARGS)[]): boolean =>
  isAnyGiven(
    args,
    flagNames(SELECT_ARGS).filter((flag) => flag !== "flow" && !except.includes(flag)),
  );

/** For a command line that names a step of `--flow`: whether it reads that job, and no list. */
export const readsOneStep = (args: SelectionArgs): boolean =>
  args.flow !== undefined && !hasFilter(args, "state");

/** For words that are not one run, among whose jobs a filter could select. */
export function rejectFilter(args: SelectionArgs): void {
  const flag = givenFlag(args, flagNames(SELECT_ARGS));
  if (flag === undefined) return;
  throw new UsageError(`ids cannot be combined with --${flag}`, "use either ids or filter flags");
}

/** Converts the flags to the filter of a list request. */
export function selectionOf(
  args: SelectionArgs,
  world: World,
  states: readonly string[],
): JobSelection {
  const wanted = (args.state ?? []).flatMap((text) => text.split(","));
  for (const state of wanted) {
    if (JOB_STATES.some((known) => known === state)) continue;
    throw new UsageError(`unknown state "${state}"`, `one of: ${JOB_STATES.join(", ")}`);
  }
  const labels = [...(args.label ?? [])];
  const nameless = labels.find((label) => label.startsWith("="));
  if (nameless !== undefined) throw new UsageError(`"${nameless}" is not KEY=VALUE`);
  const { owner, node = "", name = "", command = "", flow = "", array = "" } = args;
  if (owner === "") throw new UsageError("--owner is empty", "give the name of a user");
  const { since, until } = periodFlags(args, world);
  return {
    states: wanted.length > 0 ? wanted : [...states],
    nodeId: node,
    name,
    ...(owner !== undefined && { owner }),
    labels,
    submittedSince: since,
    submittedBefore: until,
    command,
    flow,
    array,
  };
}
