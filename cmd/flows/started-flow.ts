import type { Client } from "../../engine/client/client.ts";
import { type Args, switchFlag, valueFlag } from "../cli/args.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { followFlow } from "./follow-flow.ts";
import { resumeCommand } from "./repair-notes.ts";
import { flowExitCode, waitForFlow } from "./wait-for-flow.ts";

/** The flags of the commands that start a flow. */
export const START_ARGS = {
  wait: switchFlag("Wait for the flow to finish; exit 0 if it completed"),
  follow: switchFlag("Like --wait, and print the output of the steps in order of time"),
  here: switchFlag(
    "Run the steps in the current directory as your Unix account, without a sandbox",
  ),
  accept: valueFlag("NAME,…", "Skip these checks (nl help warnings)"),
  schedule: valueFlag("NAME", "The schedule to use, if the file has several"),
} as const;

export type StartedFlow = { readonly flowId: string; readonly onlyStep: string | undefined };

/** Obeys `--wait` and `--follow`. The exit code of a trial of `onlyStep` is that of the step. */
export async function awaitStarted(
  client: Client,
  { flowId, onlyStep }: StartedFlow,
  { args, world }: CommandContext<Args<typeof START_ARGS>>,
): Promise<number> {
  if (!args.wait && !args.follow) return 0;
  if (args.follow) await followFlow(client, flowId, world);
  const code = await waitForFlow(client, flowId, { world, follow: args.follow === true });
  if (onlyStep === undefined) return code;
  const { flow, steps } = orFail(await client.getFlow(flowId));
  const job = steps.find(({ name }) => name === onlyStep)?.job;
  if (job?.state === "completed" && code !== 0) {
    world.err(`nl: to run the remaining steps: ${resumeCommand(flowId, flow?.runChanges)}\n`);
  }
  return job === undefined || !flow?.isStepTrial || flow.timedOut ? code : flowExitCode(job);
}
