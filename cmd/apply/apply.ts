import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { type Args, listFlag, switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { promptYesNo } from "../cli/input/prompt-yes-no.ts";
import { EXIT_DIFFERENT, EXIT_FAILED } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { withScheduleClient } from "../connection/with-schedule-client.ts";
import { isForPeople, outputFormat } from "../print/print.ts";
import { printReceivers } from "../schedules/print-receivers.ts";
import { warnUnlessAtBoot } from "../up/at-boot/boot-state.ts";
import { withMachineChecks } from "./check-machines.ts";
import { type DesiredFiles, readDesiredFiles } from "./desired-set.ts";
import { plan, type Step } from "./plan.ts";
import { printSteps } from "./print-steps.ts";
import { effectLines, withNetEffects } from "./run-effects.ts";
import { takeSteps } from "./take-steps.ts";
import { withShells } from "./with-shells.ts";
import { withZones } from "./with-zones.ts";

const FOR_ENVIRONMENTS = "put the values in a template for each environment: nl help projects";
const FOR_SUBDIRECTORIES = "name each directory with -f";

const FLAGS = {
  file: listFlag(
    "PATH|-",
    "YAML or JSON file, directory of files, or - for standard input (nl help git)",
    "f",
  ),
  project: valueFlag("NAME", "Name of this set of files, which --prune covers"),
  "dry-run": switchFlag("Show the changes with their values, without applying them"),
  "exit-code": switchFlag(`With --dry-run, exit with ${EXIT_DIFFERENT} if anything would change`),
  "take-over": switchFlag(
    "Take over the resources of other files, checkouts, projects or users (operators)",
  ),
  prune: {
    type: "boolean",
    description: "Remove what these files, directories or this project no longer define",
    negativeDescription: "Keep the schedules that these files no longer define",
  },
  "renew-env": switchFlag("Give schedules with here the PATH, variables and umask of this shell"),
  "keep-env": switchFlag("Keep the PATH, variables and umask that schedules with here have"),
} as const;

export type ApplyArgs = Args<typeof FLAGS>;

export const apply = command({
  name: "apply",
  summary: "Create or update schedules, templates and named resources from files",
  operation: {
    "(schedules)": "Schedules.PutSchedule",
    "(templates)": "Templates.PutTemplate",
    "--take-over": "Schedules.RemoveSchedule",
  },
  examples: [
    "nl apply -f jobs.yaml",
    "nl apply -f schedules --prune --dry-run",
    "nl apply -f schedules --prune --project reports",
  ],
  foreign: {
    "--here": "in the file, write here: .",
    "-p": FOR_ENVIRONMENTS,
    "--param": FOR_ENVIRONMENTS,
    "-R": FOR_SUBDIRECTORIES,
    "--recursive": FOR_SUBDIRECTORIES,
  },
  args: FLAGS,
  positionals: { name: "PATH", min: 0, max: 10_000 },
  run: async (args, world) => {
    const context = { args, world };
    if (args.file === undefined && args.positionals.length === 0) {
      throw new UsageError("no file specified", "nl apply -f jobs.yaml");
    }
    if (args["exit-code"] && !args["dry-run"]) {
      throw new UsageError("--exit-code requires --dry-run", "add --dry-run");
    }
    if (args["renew-env"] && args["keep-env"]) {
      throw new UsageError("--renew-env cannot be combined with --keep-env", "omit one of them");
    }
    const format = outputFormat(args);
    const files = await readDesiredFiles(context);
    return withScheduleClient(context, async (client) => {
      const planned = await planFiles(client, files, context);
      const isPreview = args["dry-run"] === true;
      const { interrupted } = world;
      const steps = await withMachineChecks(client, planned, { isPreview, interrupted });
      if (isPreview) return preview(steps, context);
      if (!files.isSingleFile && !(await confirmRemovals(steps, context))) return EXIT_FAILED;
      // Send uploads even if nothing changes: the nodes that stored them may be gone.
      await files.uploads.send(client);
      await takeSteps(steps, context);
      printReceivers(
        steps.filter(({ kind }) => kind === "schedule"),
        context,
      );
      const count = steps.filter(isChange).length;
      if (isForPeople(format))
        world.err(count === 0 ? "nothing to change\n" : `${count} changed\n`);
      const isNewSchedule = ({ kind, change }: Step) => kind === "schedule" && change === "created";
      await warnUnlessAtBoot(client, steps.filter(isNewSchedule).length, context);
      return 0;
    });
  },
});

async function planFiles(
  client: Client,
  read: DesiredFiles,
  context: CommandContext<ApplyArgs>,
): Promise<Step[]> {
  const { args, world } = context;
  const { files, unanswered } = await withShells(client, read, context);
  const options = { takeOver: args["take-over"] === true, prune: args.prune ?? null };
  // Nothing changes between the two steps that need the list.
  let listed: ReturnType<Client["listSchedules"]> | undefined;
  const listSchedules = () => (listed ??= client.listSchedules({ definitionsOnly: true }));
  const reader = { ...client, listSchedules };
  const zoned = await withZones(reader, files, world);
  const omitsNewValues = !args["dry-run"] && isForPeople(outputFormat(args));
  const steps = await plan(reader, zoned, { ...options, shell: world.env, omitsNewValues });
  // The variables of a schedule that belongs to another file are no question.
  if (unanswered !== null) throw unanswered;
  return steps;
}

const isChange = ({ change }: Step): boolean => change !== "same";

function preview(steps: readonly Step[], context: CommandContext<ApplyArgs>): number {
  printSteps(steps, context);
  return context.args["exit-code"] && steps.some(isChange) ? EXIT_DIFFERENT : 0;
}

/** Without a terminal, the caller is a script, and `--prune` is its confirmation. */
async function confirmRemovals(steps: readonly Step[], context: CommandContext): Promise<boolean> {
  const { args, world } = context;
  const removals = steps.filter(({ change }) => change === "removed");
  if (removals.length === 0 || args.yes || !world.inIsTerminal) return true;
  for (const { kind, name, note } of removals)
    world.err(`${cleanLine(`${kind} ${name} ${note}`)}\n`);
  for (const { effects } of withNetEffects(steps)) world.err(effectLines(effects));
  if (await promptYesNo(`remove ${removals.length === 1 ? "it" : "them"}?`, world)) return true;
  world.err("nothing was changed\n");
  return false;
}
