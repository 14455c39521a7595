import { cleanText } from "../../engine/lib/text/clean-text.ts";
import { type Args, flagNames, givenFlag, switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { EXIT_INTERRUPTED } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { findJob } from "../jobs/select/targets.ts";
import { completeSpec, idFor, printId, submitted } from "../jobs/submit/run-job.ts";
import { SPEC_ARGS } from "../jobs/submit/spec-flags.ts";
import { outputFormat } from "../print/print.ts";
import { Uploads } from "../uploads/uploads.ts";
import { followArray } from "./follow-array.ts";
import { FOREIGN_FLAGS, INPUT_ARGS } from "./map-input.ts";
import { type MapPlan, planMap } from "./plan-map.ts";
import { waitLatestElements } from "./repaired-array.ts";

const { array: _, "all-nodes": __, ...JOB_ARGS } = SPEC_ARGS;

const SUBMIT_ARGS = {
  ...INPUT_ARGS,
  "dry-run": switchFlag("Print the commands instead of running them"),
  detach: switchFlag("Print the array's id and return without waiting", "d"),
};

const PRINTED_AT_ONCE = 64 * 1024;

const FLAGS = {
  ...SUBMIT_ARGS,
  "keep-order": switchFlag("Print output in input order", "k"),
  tag: switchFlag("Prefix each line of output with its item and a tab"),
  "line-buffer": switchFlag("Print lines as they come, not when an item has finished"),
  attach: valueFlag(
    "ID",
    "Follow an existing array and print all its output; a name includes its reruns",
  ),
  ...JOB_ARGS,
};

export type MapArgs = Args<typeof FLAGS>;

export const map = command({
  name: "map",
  summary: "Run a command once for each line of standard input, in parallel",
  operation: "Jobs.SubmitJob",
  examples: [
    "nl map -k -- echo {#} {} ::: a b c",
    "nl map --here -- gzip {} ::: *.csv",
    "find . -name '*.wav' -print0 | nl map -0 --here -j 4 -- flac {} -o {.}.flac",
    "nl map --tag -- echo rate={1} seed={2} ::: 0.1 0.01 ::: 1 2 3",
    "nl map --here --csv --header --shell -- 'wc -l <{reads} >{sample}.txt' <samples.csv",
    "nl map --attach 01j9xk5a",
  ],
  args: FLAGS,
  foreign: FOREIGN_FLAGS,
  takesCommand: true,
  run: (args, world) => (args.attach !== undefined ? attach(args, world) : submit(args, world)),
});

const readPrintOptions = (args: MapArgs) => ({
  inOrder: args["keep-order"] === true,
  isTagged: args.tag === true,
  isLineBuffered: args["line-buffer"] === true,
});

function attach(args: MapArgs, world: World): Promise<number> {
  const flag = givenFlag(args, flagNames({ ...SUBMIT_ARGS, ...JOB_ARGS }));
  if (flag !== undefined || args.jobCommand.length > 0) {
    throw new UsageError(
      `--attach cannot be used with ${flag === undefined ? "a command" : `--${flag}`}`,
      "the array has been submitted; only -k, --tag and --line-buffer apply",
    );
  }
  return withClient({ args, world }, async (client) => {
    const { id: jobId, isByName } = await findJob(client, args.attach ?? "");
    const { job } = orFail(await client.getJob(jobId));
    const isPartial = isByName && job !== undefined && (job.spec?.array?.only.length ?? 0) > 0;
    return followArray({
      ...(isPartial && { elements: { waitElements: waitLatestElements(client, job) } }),
      client,
      args,
      world,
      jobId,
      ...readPrintOptions(args),
      array: job?.spec?.array,
      cancels: false,
    });
  });
}

async function submit(args: MapArgs, world: World): Promise<number> {
  const format = outputFormat(args);
  const uploads = new Uploads({ args, world });
  const plan = await planMap(args, world, uploads);
  if (plan === null) {
    world.err("nl: there are no items, so nothing was submitted\n");
    return 0;
  }
  if (args["dry-run"]) return printCommands(plan, world);
  // Catch interrupts from here on: the array may exist before the response arrives.
  const { interrupted } = world;
  return withClient({ args, world }, async (client) => {
    const jobId = await idFor(args, client);
    const spec = await completeSpec(plan.spec, client, { args, world, uploads });
    await uploads.send(client);
    await submitted(client.submitJob({ jobId, spec }), { jobId, world, graceMillis: 5_000 });
    if (!args.detach) {
      return followArray({
        client,
        args,
        world,
        jobId,
        ...readPrintOptions(args),
        array: spec.array,
        cancels: true,
      });
    }
    printId(jobId, format, world);
    return interrupted.aborted ? EXIT_INTERRUPTED : 0;
  });
}

async function printCommands({ items, command }: MapPlan, world: World): Promise<number> {
  const target = world.target("stdout");
  const printable = world.outIsTerminal ? cleanText : String;
  let text = "";
  for (const [index, item] of items.entries()) {
    text += `${command.preview(item, index)}\n`;
    if (text.length < PRINTED_AT_ONCE && index < items.length - 1) continue;
    await target.write(Buffer.from(printable(text)));
    text = "";
  }
  return 0;
}
