import type { ArgsDef } from "citty";
import type { Client, Job, JobSelection } from "../../../engine/client/client.ts";
import { inWaves } from "../../../engine/client/in-waves.ts";
import type { Result } from "../../../engine/lib/result.ts";
import type { ErrorCode, NlError } from "../../../engine/model/error-code.ts";
import { formatCount } from "../../../engine/ui/view/format.ts";
import { command, type NlCommand } from "../../cli/command.ts";
import { interruptible } from "../../cli/input/wait-timeout.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { EXIT_FAILED, EXIT_PARTLY_FAILED } from "../../cli/report-error.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import { withClient } from "../../connection/with-client.ts";
import { formatOf } from "../../print/print.ts";
import { callEach, listLine } from "./call-each.ts";
import {
  isSelection,
  SELECT_ARGS,
  SELECT_REPEAT,
  type Selected,
  SOME_JOBS,
  selectedJobs,
} from "./selection.ts";

type Asked = { readonly invocation: Invocation; readonly world: World };

type ChangeOptions<T> = {
  /** Also the verb of the question: "cancel 312 jobs?" */
  readonly name: string;
  readonly summary: string;
  readonly examples: readonly string[];
  readonly args?: ArgsDef;
  readonly repeat?: readonly string[];
  /** In which states it can take a job: a selection without --state has no others. */
  readonly states: readonly string[];
  /** Of all jobs a selection has only these. */
  readonly selects?: (invocation: Invocation) => JobSelection;
  /** Flags of `args` that are a selection alone. */
  readonly selecting?: readonly string[];
  /** Of a selection only these. */
  readonly takes?: (job: Job) => boolean;
  /** How the cluster refuses a job that has left these states while others were asked for. */
  readonly movedOn?: ErrorCode;
  /** What cannot be taken back: on a terminal a selection is counted, and asked about. */
  readonly isFinal?: boolean;
  /** Jobs that others of them waited for come before those. */
  readonly inOrder?: boolean;
  readonly ask: (client: Client, id: string, asked: Asked) => Promise<Result<T, NlError>>;
  /** For programs; people read the id and `word`. */
  readonly record: (answer: T) => { readonly id: string };
  readonly word: (answer: T) => string;
};

type Change<T> = Omit<ChangeOptions<T>, "summary" | "examples">;

/** A command that does the same to each job of any set: ids, names, `-`, or a selection. */
export function changeCommand<T>(options: ChangeOptions<T>): NlCommand {
  const { name, summary, examples, args = {}, repeat = [], selecting = [] } = options;
  const { positionals } = SOME_JOBS;
  return command({
    name,
    summary,
    examples,
    positionals: { ...positionals, orFlags: [...positionals.orFlags, ...selecting] },
    args: { ...args, ...SELECT_ARGS, ...args },
    repeat: [...repeat, ...SELECT_REPEAT],
    run: (invocation, world) =>
      withClient({ invocation, world }, (client) =>
        interruptible(changeJobs(client, { invocation, world }, options), world),
      ),
  });
}

export async function changeJobs<T>(
  client: Client,
  asked: Asked,
  options: Change<T>,
): Promise<number> {
  const { invocation, world } = asked;
  const format = formatOf(invocation);
  const selected = await jobsToChange(client, asked, options);
  if (isSelection(invocation)) {
    if (selected.length === 0) world.err("no job is selected\n");
    else if (options.isFinal === true && !(await isMeant(options.name, selected.length, asked))) {
      return EXIT_FAILED;
    }
  }
  const ask = (id: string) => options.ask(client, id, asked);
  const line = (answer: T): string => {
    const record = options.record(answer);
    return listLine(record, `${record.id} ${options.word(answer)}`, format);
  };
  const movedOn = isSelection(invocation) ? (options.movedOn ?? null) : null;
  const codes = new Set<number>();
  const waves = options.inOrder === true ? await inWaves(client, selected) : [selected];
  for (const wave of waves) {
    const ids = wave.map(({ id }) => id);
    codes.add(await callEach({ ids, ask, line, movedOn, format, world }));
  }
  const [only = 0] = codes;
  return codes.size <= 1 ? only : EXIT_PARTLY_FAILED;
}

async function jobsToChange<T>(
  client: Client,
  asked: Asked,
  { states, selects, takes = () => true }: Change<T>,
): Promise<readonly Selected[]> {
  const found: Selected[] = [];
  const selection = { states, selects: selects?.(asked.invocation) ?? {} };
  for await (const page of selectedJobs(client, asked, selection)) {
    found.push(...page.filter(({ job }) => job === null || takes(job)));
  }
  return found;
}

/** Who names jobs knows which; who selects them is told how many they are. */
async function isMeant(verb: string, count: number, asked: Asked): Promise<boolean> {
  const { invocation, world } = asked;
  if (invocation.isSet("yes")) return true;
  const jobs = count === 1 ? "1 job" : `${formatCount(count)} jobs`;
  if (!world.inIsTerminal) {
    throw new UsageError(`this would ${verb} ${jobs}, and nobody can be asked`, "say --yes");
  }
  world.err(`${verb} ${jobs}? [y/N] `);
  for await (const line of world.inputLines()) return /^y(es)?$/i.test(line.trim());
  return false;
}
