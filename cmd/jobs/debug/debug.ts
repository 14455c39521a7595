import type { Client, Job } from "../../../engine/client/client.ts";
import { cleanLine, clip } from "../../../engine/lib/text/clean-text.ts";
import { quoteWord } from "../../../engine/model/job-fields/item-values.ts";
import { type Args, flagNames, switchFlag } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { orFail } from "../../cli/nl-failure.ts";
import { EXIT_INTERRUPTED } from "../../cli/report-error.ts";
import type { CommandContext } from "../../cli/world.ts";
import { usingClient } from "../../connection/with-client.ts";
import { DATE_ARGS } from "../../schedules/named-run.ts";
import { runExecSession, SHELL, TERMINAL_ARGS } from "../exec-session.ts";
import { newId } from "../new-id.ts";
import { reportEnd } from "../notes/report-end.ts";
import { SELECT_ARGS } from "../select/selection.ts";
import { DebugSession } from "./debug-session.ts";
import { debugTarget } from "./debug-target.ts";

const COMMAND_LENGTH_MAX = 200;
const { all: _, ...FILTER_ARGS } = SELECT_ARGS;

const FLAGS = {
  secrets: switchFlag("Provide the job's secrets"),
  ...TERMINAL_ARGS,
  ...FILTER_ARGS,
  ...DATE_ARGS,
};

type DebugArgs = Args<typeof FLAGS>;

export const debug = command({
  name: "debug",
  summary: "Run a shell or a command with the files, inputs and variables of a finished job",
  operation: "Jobs.DebugJob",
  examples: [
    "nl debug 01j9xk5a",
    "nl debug --flow etl --name merge",
    "nl debug etl --date yesterday",
    "nl debug --secrets 01j9xk5a/3 -- sh -x ./load.sh",
  ],
  args: FLAGS,
  positionals: { name: "ID", min: 1, max: 1, orFlags: flagNames(FILTER_ARGS) },
  takesCommand: true,
  run: usingClient(async (client, context) => {
    const { args, world } = context;
    const original = await debugTarget(client, context);
    // Catch interrupts from here on: the job may exist before the response arrives.
    const { interrupted } = world;
    const withSecrets = args.secrets === true;
    const request = { jobId: original.id, newJobId: newId(), withSecrets };
    const { jobId, command: words } = orFail(await client.debugJob(request));
    await using session = new DebugSession(client, jobId);
    for (const line of introduction(original, words, context)) world.err(`nl: ${line}\n`);
    const code = (await session.start(context))
      ? await runInJob(client, { jobId, original }, context)
      : await reportFailedStart(client, jobId, context);
    return interrupted.aborted ? EXIT_INTERRUPTED : code;
  }),
});

function introduction(
  { id, array, arrayIndex, spec }: Job,
  words: readonly string[],
  { args }: CommandContext<DebugArgs>,
): readonly string[] {
  const element = array === "" ? "" : `, element ${arrayIndex}`;
  const lines = [`debugging ${spec?.name || "job"} (${id}${element})`];
  if (args.jobCommand.length === 0) {
    lines.push(`its command was: ${clip(shellLine(words), COMMAND_LENGTH_MAX)}`);
  }
  if (spec?.secrets.length && !args.secrets) {
    lines.push("its secrets are left out; to provide them, use --secrets");
  }
  return lines.map(cleanLine);
}

/** As the user would type it: a script by itself, and other arguments quoted where needed. */
function shellLine(words: readonly string[]): string {
  const [program, flags, script = ""] = words;
  if (program === "sh" && flags === "-ec" && words.length === 3) return script.trim();
  return words.map(quoteWord).join(" ");
}

async function runInJob(
  client: Client,
  { jobId, original }: { readonly jobId: string; readonly original: Job },
  { args, world }: CommandContext<DebugArgs>,
): Promise<number> {
  const before = imageDigest(original);
  const now = before && imageDigest(orFail(await client.getJob(jobId)).job);
  if (now !== undefined && now !== before) {
    world.err("nl: the image has changed since the job ran\n");
  }
  const isShell = args.jobCommand.length === 0;
  return orFail(
    await runExecSession(client, world, {
      jobId,
      command: isShell ? SHELL : args.jobCommand,
      reads: isShell || args.interactive === true,
      wantsTerminal: args.tty === true,
      storedInput: Buffer.from(original.spec?.stdin ?? "", "base64"),
    }),
  );
}

const imageDigest = (job: Job | undefined): string | undefined => job?.attempts.at(-1)?.imageDigest;

async function reportFailedStart(
  client: Client,
  jobId: string,
  { world }: CommandContext,
): Promise<number> {
  if (world.interrupted.aborted) return EXIT_INTERRUPTED;
  return reportEnd(orFail(await client.waitJob(jobId, world.interrupted)), { client, world });
}
