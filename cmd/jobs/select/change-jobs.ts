import type { Client, Job, JobSelection } from "../../../engine/client/client.ts";
import { inWaves, withJobs } from "../../../engine/client/in-waves.ts";
import type { Result } from "../../../engine/lib/result.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import type { ErrorCode, NlError } from "../../../engine/model/error-code.ts";
import type { OperationName } from "../../../engine/model/operations.ts";
import { counted } from "../../../engine/ui/view/format.ts";
import type { Args, Flags, NoFlags } from "../../cli/args.ts";
import { command, type NlCommand } from "../../cli/command.ts";
import { promptYesNo } from "../../cli/input/prompt-yes-no.ts";
import { interruptible } from "../../cli/input/wait-timeout.ts";
import { orFail } from "../../cli/nl-failure.ts";
import { EXIT_FAILED } from "../../cli/report-error.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { CommandContext, World } from "../../cli/world.ts";
import { usingClient } from "../../connection/with-client.ts";
import { outputFormat } from "../../print/print.ts";
import { callEach, listLine } from "./call-each.ts";
import { isCurrent } from "./current-jobs.ts";
import { collectJobs } from "./job-pages.ts";
import { jobsOf, type Selection, selectJobs } from "./select-jobs.ts";
import { SELECT_ARGS, type Selected, type SelectionArgs, SOME_JOBS } from "./selection.ts";
import { unknownFilterWarnings } from "./unknown-filters.ts";

type ChangeArgs<D> = Args<NoInfer<D>> & SelectionArgs;

type Note = (job: Job) => string | null;

type ChangeOptions<T, D> = {
  /** Also the verb of the prompt: "cancel 312 jobs?" */
  readonly name: string;
  readonly summary: string;
  readonly operation: OperationName;
  readonly examples: readonly string[];
  readonly args?: D;
  readonly foreign?: Readonly<Record<string, string>>;
  /** The states that the command applies to; the default filter when --state is not given. */
  readonly states: readonly string[];
  /** An additional server-side filter for selections. `--node` selects elements only if it says so. */
  readonly selects?: (args: ChangeArgs<D>) => JobSelection;
  /** A filter omits the jobs that a rerun has replaced. */
  readonly omitsReplaced?: boolean;
  /** Flags of `args` that count as a selection on their own. */
  readonly selecting?: readonly NoInfer<keyof D & string>[];
  /** An additional client-side filter for selections. */
  readonly takes?: (job: Job) => boolean;
  /** Like `takes`, for a decision that depends on the other jobs. */
  readonly narrow?: (selected: readonly Selected[]) => readonly Selected[];
  /** The error code for a job that left these states after it was selected. */
  readonly movedOn?: ErrorCode;
  /** The change is irreversible, so a selection needs confirmation. */
  readonly isFinal?: boolean;
  /** A schedule's name needs confirmation also if its run is one job. */
  readonly confirmsRuns?: boolean;
  /** Process dependencies before the jobs that depend on them. */
  readonly inOrder?: boolean;
  /** The change stops running jobs, so their states are read if only ids are given. */
  readonly freesSlots?: boolean;
  readonly call: (
    client: Client,
    id: string,
    context: CommandContext<ChangeArgs<D>>,
  ) => Promise<Result<T, NlError>>;
  /** A remark on a job that is about to be changed, for standard error. */
  readonly note?: Note;
  /** The machine-readable result; tables show the id and `word`. */
  readonly record: (answer: T) => { readonly id: string };
  readonly word: (answer: T) => string;
};

type Change<T, D> = Omit<ChangeOptions<T, D>, "summary" | "operation" | "examples"> & {
  /** What the command line selects, if the command has read that already. */
  readonly selections?: readonly Selection[];
};

type Run<D> = (client: Client, context: CommandContext<ChangeArgs<D>>) => Promise<number>;

/** Defines a command that changes each job of a set: ids, names, `-`, or a selection. */
export const changeCommand = <T, D extends Flags = NoFlags>(
  options: ChangeOptions<T, D>,
): NlCommand =>
  selectingCommand(options, (client, context) => changeJobs(client, context, options));

/** Like `changeCommand`, for a command that has work to do before or after `changeJobs`. */
export function selectingCommand<T, D extends Flags = NoFlags>(
  options: Omit<ChangeOptions<T, D>, "call" | "word">,
  run: Run<D>,
): NlCommand {
  const { name, summary, examples, args, selecting = [] } = options;
  const { positionals } = SOME_JOBS;
  return command<D & typeof SELECT_ARGS>({
    name,
    summary,
    operation: options.operation,
    examples,
    positionals: { ...positionals, orFlags: [...positionals.orFlags, ...selecting] },
    args: { ...args, ...SELECT_ARGS, ...args } as D & typeof SELECT_ARGS,
    foreign: options.foreign ?? {},
    run: usingClient((client, context) => interruptible(run(client, context), context.world)),
  });
}

export async function changeJobs<T, D = NoFlags>(
  client: Client,
  context: CommandContext<ChangeArgs<D>>,
  options: Change<T, D>,
): Promise<number> {
  const { args, world } = context;
  const format = outputFormat(args);
  const { takes = () => true } = options;
  const selections = options.selections ?? (await selectForChange(client, context, options));
  const current = (await jobsOf(selections)).filter(isCurrent);
  const matching = current.filter(({ job }) => job === null || takes(job));
  const isFiltered = selections.some(
    ({ isListed, run }) => isListed || (run && options.confirmsRuns),
  );
  const selected = options.narrow?.(matching) ?? matching;
  if (isFiltered && matching.length === 0)
    world.err(`no jobs match the selection\n${await unknownFilterWarnings(client, args)}`);
  const needsConfirmation = isFiltered && options.isFinal && selected.length > 0;
  const describe = () => countedWithOwners(client, selected);
  if (needsConfirmation && !(await confirm(options.name, describe, context))) return EXIT_FAILED;
  const call = (id: string) => options.call(client, id, context);
  const line = (answer: T): string => {
    const record = options.record(answer);
    return listLine(record, `${record.id} ${options.word(answer)}`, format);
  };
  const movedOn = isFiltered ? (options.movedOn ?? null) : null;
  const waves = options.inOrder === true ? await inWaves(client, selected) : [selected];
  await printNotes(client, waves.flat(), { note: options.note, world });
  const running = options.freesSlots ? await runningAmong(client, selected) : null;
  const target = ({ id, job }: Selected) => ({
    id,
    state: running?.has(id) ? "running" : job?.state,
  });
  return callEach({
    waves: waves.map((wave) => wave.map(target)),
    call,
    line,
    movedOn,
    format,
    world,
  });
}

/** Jobs that were given by id have no state. It only orders the calls, so a failure is ignored. */
async function runningAmong(
  client: Client,
  selected: readonly Selected[],
): Promise<ReadonlySet<string> | null> {
  if (selected.length < 2 || selected.some(({ job }) => job !== null)) return null;
  const running = await collectJobs(client, { states: ["running"], stale: true }).catch(() => []);
  return new Set(running.map(({ id }) => id));
}

async function printNotes(
  client: Client,
  selected: readonly Selected[],
  { note, world }: { readonly note: Note | undefined; readonly world: World },
): Promise<void> {
  if (note === undefined) return;
  for (const { job } of await withJobs(client, selected)) {
    const text = job && note(job);
    if (text) world.err(`nl: ${cleanLine(text)}\n`);
  }
}

/** What the command line selects for a change. */
export function selectForChange<D = NoFlags>(
  client: Client,
  context: CommandContext<ChangeArgs<D>>,
  {
    states,
    selects,
    omitsReplaced = false,
  }: Pick<Change<unknown, D>, "args" | "states" | "selects" | "omitsReplaced">,
): Promise<readonly Selection[]> {
  return selectJobs(client, context, {
    states,
    selects: { withElements: false, ...selects?.(context.args) },
    marksReplaced: omitsReplaced,
  });
}

/** What the user of a selection does not know: "3 jobs (2 of bea)". */
async function countedWithOwners(client: Client, selected: readonly Selected[]): Promise<string> {
  const caller = `user/${orFail(await client.whoAmI()).user}`;
  const owners = selected
    .map(({ job }) => job?.principal ?? caller)
    .filter((one) => one !== caller);
  const names = [...new Set(owners)].map((owner) => owner.replace(/^user\//, "")).join(", ");
  const jobs = counted(selected.length, "job");
  return owners.length === 0 ? jobs : `${jobs} (${owners.length} of ${cleanLine(names)})`;
}

async function confirm(
  verb: string,
  describe: () => Promise<string>,
  { args, world }: CommandContext,
): Promise<boolean> {
  if (args.yes) return true;
  const jobs = await describe();
  if (!world.inIsTerminal) {
    throw new UsageError(
      `this would ${verb} ${jobs}, but there is no terminal to ask for confirmation`,
      "confirm with --yes",
    );
  }
  return promptYesNo(`${verb} ${jobs}?`, world);
}
