import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
import { flowParameters, parametersUnknown } from "../../engine/model/run-parameters.ts";
import { command, switchFlag, valueFlag } from "../cli/command.ts";
import { NlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { newId } from "../jobs/rerun.ts";
import { inputName } from "../jobs/submit/locate-error.ts";
import { printId } from "../jobs/submit/run-job.ts";
import { isForPeople, outputFormat, printRows } from "../print/print.ts";
import { readNewDefinition } from "./flow-file.ts";
import { noteSingleJobRun } from "./note-single-job-run.ts";
import { noteChangedSteps, noteKeptSteps, noteOlderItems, PLAN_PRINTING } from "./plan-lines.ts";
import { awaitStarted, START_ARGS } from "./started-flow.ts";
import { stepFlag } from "./step-flag.ts";

const UNCHANGED_NOTE =
  "the rerun uses the definition and upload of the earlier run; to use changes, add -f FILE or --current";

export const flowRerun = command({
  name: "rerun",
  summary: "Rerun all or part of a flow, optionally with a new definition",
  operation: "Flows.RerunFlow",
  examples: [
    "nl flow rerun nightly",
    "nl flow rerun --failed --wait nightly",
    "nl flow rerun etl --failed -f etl.yaml",
    "nl flow rerun etl --from-step merge --current --dry-run",
  ],
  args: {
    ...START_ARGS,
    failed: switchFlag("Rerun only unsuccessful steps, the steps after them and finally steps"),
    "from-step": valueFlag(
      "STEP",
      "Rerun this step, the steps after it and finally steps; may be repeated",
    ),
    only: valueFlag("STEP", "Rerun only this step"),
    file: valueFlag(
      "FILE",
      "Use this flow or schedule file; steps that it adds or changes run too",
      "f",
    ),
    current: switchFlag("Like -f, with the present definition of the flow's schedule or template"),
    "dry-run": switchFlag("Show which steps would run and why"),
  },
  repeat: ["from-step"],
  positionals: { name: "FLOW", min: 1, max: 1 },
  run: usingClient(async (client, context) => {
    const { invocation, world } = context;
    const [onlyStep] = stepFlag(invocation, "only");
    const options = {
      newFlowId: newId(),
      onlyFailed: invocation.isSet("failed"),
      fromSteps: stepFlag(invocation, "from-step"),
      onlyStep,
      current: invocation.isSet("current"),
      dryRun: invocation.isSet("dry-run"),
    };
    const target = await flowWithDefinition(client, context);
    await noteSingleJobRun(client, invocation.first(), world);
    const { plan } = orFail(await client.rerunFlow({ ...options, ...target }));
    const format = outputFormat(invocation);
    if (options.dryRun) printRows(plan?.steps ?? [], PLAN_PRINTING, context);
    else printId(options.newFlowId, format, world);
    const isUnchanged = !options.current && target.jobs === undefined;
    if (isUnchanged && isForPeople(format)) world.err(`nl: ${UNCHANGED_NOTE}\n`);
    if (options.dryRun) return 0;
    if (plan !== undefined && !isUnchanged) {
      noteChangedSteps(plan, world);
      noteKeptSteps(plan, world);
    }
    if (plan !== undefined) noteOlderItems(plan, world);
    return awaitStarted(client, { flowId: options.newFlowId, onlyStep }, context);
  }),
});

type Target = Pick<Parameters<Client["rerunFlow"]>[0], "flow" | "jobs" | "description">;

/** With a file, the flow is named by its id, because the steps have its parameter values. */
async function flowWithDefinition(client: Client, context: CommandContext): Promise<Target> {
  const { invocation } = context;
  const file = invocation.text("file");
  if (file === null) {
    const flag = ["here", "schedule"].find((name) => invocation.isGiven(name));
    if (flag !== undefined) throw new UsageError(`--${flag} applies to a file`, "add -f FILE");
    return { flow: invocation.first() };
  }
  const { flow, steps } = orFail(await client.getFlow(invocation.first()));
  const { id = invocation.first(), name = "" } = flow ?? {};
  const specs = steps.flatMap(({ job }) => job?.spec ?? []);
  if (specs.length === 0) throw new NlFailure(parametersUnknown({ name }));
  const read = await readNewDefinition(file, context, { name, parameters: flowParameters(specs) });
  if (read.name !== name && !invocation.isGiven("schedule")) {
    const message = cleanLine(`${inputName(file)} defines ${read.name}, not ${name}`);
    throw new UsageError(message, "pass the flow's own file, or change the name in this one");
  }
  // A forgotten flag would change every step, and so run all of them again.
  const leavesHere = specs.every(({ here }) => here) && read.jobs.every(({ spec }) => !spec.here);
  if (leavesHere && invocation.toggle("here") === null) {
    const message = `the steps of flow ${id} ran with here, and those of the file would not`;
    throw new UsageError(message, "add --here, or --no-here to rerun them in a sandbox");
  }
  if (!invocation.isSet("dry-run")) await read.uploads.send(client);
  return { flow: id, jobs: read.jobs, description: read.description ?? "" };
}
