import type { ArgsDef } from "citty";
import { plainSpec } from "../../engine/documents/jobs/plain-spec.ts";
import { placeholderIn } from "../../engine/model/job-fields/item-placeholders.ts";
import { isPlainItem } from "../../engine/model/job-fields/item-rules.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { command } from "../cli/command.ts";
import type { Invocation } from "../cli/invocation.ts";
import { EXIT_INTERRUPTED } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { resolveJobId } from "../jobs/submit/resolve-job-id.ts";
import { completeSpec, idFor, printId, submitted } from "../jobs/submit/run-job.ts";
import { SPEC_ARGS, SPEC_REPEAT, specFlags } from "../jobs/submit/spec-flags.ts";
import { outputFormat } from "../print/print.ts";
import { createItemList, readItems } from "../uploads/item-list.ts";
import { type StoredItems, Uploads } from "../uploads/uploads.ts";
import { followArray } from "./follow-array.ts";

const { array: _, "all-nodes": __, ...JOB_ARGS } = SPEC_ARGS;

const INPUT_ARGS = {
  null: {
    type: "boolean",
    alias: ["0"],
    description: "Items on standard input end with NUL, as from find -print0",
  },
  detach: {
    type: "boolean",
    alias: ["d"],
    description: "Print the array's id and return without waiting",
  },
} as const satisfies ArgsDef;

const FOREIGN = {
  "--array": "nl map has one element per item: seq 200 | nl map -- COMMAND",
  "--all-nodes": "nl run --all-nodes -- COMMAND",
  "--jobs": "-j N",
  "--halt": "--max-failures N",
  "--resume-failed": "nl rerun ID --failed",
  "--joblog": "nl ps --array ID --all",
} as const;

export const map = command({
  name: "map",
  summary: "Run a command once for each line of standard input, in parallel",
  operation: "Jobs.SubmitJob",
  examples: [
    "nl map -k -- echo {#} {} ::: a b c",
    "ls *.csv | nl map --here -- gzip {}",
    "find . -name '*.wav' -print0 | nl map -0 --here -j 4 -- flac {} -o {.}.flac",
    `seq 10 | nl map --tag --max-failures 3 -- sh -c 'echo $((NL_ARRAY_ITEM * 2))'`,
    "nl map --attach 01j9xk5a",
  ],
  args: {
    ...INPUT_ARGS,
    "keep-order": { type: "boolean", alias: ["k"], description: "Print output in input order" },
    tag: { type: "boolean", description: "Prefix each line of output with its item and a tab" },
    attach: {
      type: "string",
      valueHint: "ID",
      description: "Follow an existing array, and print its output from the start",
    },
    ...JOB_ARGS,
  },
  repeat: SPEC_REPEAT,
  foreign: FOREIGN,
  takesCommand: true,
  run: (invocation, world) =>
    invocation.isGiven("attach") ? attach(invocation, world) : submit(invocation, world),
});

const readPrintOptions = (invocation: Invocation) => ({
  inOrder: invocation.isSet("keep-order"),
  isTagged: invocation.isSet("tag"),
});

function attach(invocation: Invocation, world: World): Promise<number> {
  const flag = Object.keys({ ...INPUT_ARGS, ...JOB_ARGS }).find((name) => invocation.isGiven(name));
  if (flag !== undefined || invocation.command.length > 0) {
    throw new UsageError(
      `--attach cannot be used with ${flag === undefined ? "a command" : `--${flag}`}`,
      "the array has been submitted; only -k and --tag apply",
    );
  }
  return withClient({ invocation, world }, async (client) => {
    const jobId = await resolveJobId(client, invocation.text("attach") ?? "");
    return followArray({
      client,
      invocation,
      world,
      jobId,
      ...readPrintOptions(invocation),
      cancels: false,
    });
  });
}

async function submit(invocation: Invocation, world: World): Promise<number> {
  const format = outputFormat(invocation);
  const { words, given } = splitItems(invocation, world);
  const withFlags = specFlags(invocation, world);
  // Errors in the command line are reported before a slow input has ended.
  withFlags(mapSpec(words, { count: 1, items: [""] }));
  const input = { name: "standard input", endsWithNul: invocation.isSet("null") };
  const items = given ?? (await readItems(world.input(), input));
  if (items.count === 0) {
    world.err("nl: there are no items, so nothing was submitted\n");
    return 0;
  }
  // The cluster does not see the items of a long list until their elements start.
  const special = items.bytes
    .toString()
    .split("\0")
    .find((item) => !isPlainItem(item));
  if (special !== undefined) withFlags(mapSpec(words, { count: 1, items: [special] }));
  const uploads = new Uploads({ invocation, world });
  const wanted = withFlags(mapSpec(words, uploads.storeItems(items)));
  // Catch interrupts from here on: the array may exist before the response arrives.
  const { interrupted } = world;
  return withClient({ invocation, world }, async (client) => {
    const jobId = await idFor(invocation, client);
    const spec = await completeSpec(wanted, client, { invocation, world, uploads });
    await uploads.send(client);
    await submitted(client.submitJob({ jobId, spec }), { jobId, world, graceMillis: 5_000 });
    if (!invocation.isSet("detach")) {
      return followArray({
        client,
        invocation,
        world,
        jobId,
        ...readPrintOptions(invocation),
        cancels: true,
      });
    }
    printId(jobId, format, world);
    return interrupted.aborted ? EXIT_INTERRUPTED : 0;
  });
}

/** The command, and the items after `:::` if there is one. */
function splitItems(invocation: Invocation, world: World) {
  const all = invocation.command;
  const at = all.findIndex((word) => /^::::?\+?$/.test(word));
  const words = at < 0 ? all : all.slice(0, at);
  if (words.length === 0) {
    throw new UsageError("no command specified", "try: nl map -- echo {} ::: a b c");
  }
  if (at < 0) {
    if (!world.inIsTerminal) return { words, given: null };
    throw new UsageError("no items specified", "pipe them in, or list them after :::");
  }
  const items = all.slice(at + 1);
  if (all[at] !== ":::" || items.some((word) => /^::::?\+?$/.test(word))) {
    throw new UsageError(
      "only one list of items, after :::, is supported",
      "pipe in one line for each run: nl map -- COMMAND <FILE",
    );
  }
  if (invocation.isSet("null")) throw new UsageError("-0 applies to standard input, not to :::");
  return { words, given: createItemList(items) };
}

const mapSpec = (words: readonly string[], items: StoredItems): JobSpec => ({
  ...plainSpec(words.some(placeholderIn) ? words : [...words, "{}"]),
  array: { ...items, only: [], maxParallel: 0, placeholders: true },
});
