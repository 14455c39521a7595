import { acceptAt } from "../../engine/documents/checks.ts";
import type { UnixMillis } from "../../engine/model/ids.ts";
import { type Args, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { withClient } from "../connection/with-client.ts";
import {
  externalDependencies,
  noteDeletedDependencies,
} from "../jobs/submit/note-deleted-dependencies.ts";
import { chosenId, printId } from "../jobs/submit/run-job.ts";
import { warnOfMemory } from "../jobs/submit/warn-of-memory.ts";
import { outputFormat } from "../print/print.ts";
import { TYPE_ARGS } from "../templates/type-flags.ts";
import { readFlowFile } from "./flow-file.ts";
import { noteKeptSteps } from "./plan-lines.ts";
import { awaitStarted, START_ARGS } from "./started-flow.ts";
import { stepFlag } from "./step-flag.ts";

const CARRY_NOTE =
  "note: this run neither receives nor moves the schedule's cursor, so NL_PREVIOUS_RESULT is unset; to continue from the cursor, use nl schedule run\n";

const FLAGS = {
  ...START_ARGS,
  type: { ...TYPE_ARGS.type, description: "Run this template instead of a file" },
  param: { ...TYPE_ARGS.param, description: "Set a parameter; may be repeated" },
  date: valueFlag("DATE", "Scheduled date or time, in the schedule's time zone (default: now)"),
  only: valueFlag(
    "STEP",
    "Run only this step, with inputs from your latest run of the same date and parameters",
  ),
  id: valueFlag("ID", "Flow id; reuse it to retry the same submission safely"),
} as const;

export type FlowRunArgs = Args<typeof FLAGS>;

export const flowRun = command({
  name: "run",
  summary: "Submit a flow from a file, a schedule's file or a template, and print its id",
  operation: "Flows.SubmitFlow",
  examples: [
    "nl flow run build.yaml",
    "nl flow run --wait etl.yaml -p region=us",
    "nl flow run --type etl -p region=us",
    "nl flow run nightly.yaml --date 2026-12-01 --only merge --follow",
  ],
  args: FLAGS,
  positionals: { name: "FILE", min: 0, max: 1 },
  run: async (args, world) => {
    const context = { args, world };
    const [onlyStep] = stepFlag("only", args.only);
    const file = await readFlowFile(context);
    const { name, description, jobs, uploads } = file;
    const { scheduledTime } = await import("../../engine/schedules/documents-reader.ts");
    const { withInheritedTimes } = await import("../../engine/schedules/documents-reader.ts");
    const timed = await withInheritedTimes(file, file.whole, (needed) =>
      withClient(context, (client) => client.getSchedule(needed)),
    );
    const time = { date: args.date ?? null, now: world.now() as UnixMillis };
    const scheduled = orFail(scheduledTime(orFail(timed), time));
    return withClient(context, async (client) => {
      const flowId = chosenId(args);
      await uploads.send(client);
      const request = { flowId, name, description, jobs, scheduled, onlyStep };
      const { plan, memoryWarning } = orFail(await client.submitFlow(request));
      const accept = [args.accept ?? null, acceptAt(file.whole, ["schedules", name])];
      warnOfMemory(memoryWarning, world, accept);
      if (jobs.some(({ spec }) => spec.carry)) world.err(CARRY_NOTE);
      await noteDeletedDependencies({ after: externalDependencies(jobs) }, client, world);
      printId(flowId, outputFormat(args), world);
      if (plan !== undefined) {
        world.err(`nl: the inputs come from flow ${plan.earlierFlowId}\n`);
        noteKeptSteps(plan, world);
      }
      return awaitStarted(client, { flowId, onlyStep }, context);
    });
  },
});
