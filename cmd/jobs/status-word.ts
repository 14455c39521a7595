import type { Client, Job, Target } from "../../engine/client/client.ts";
import { fromFailure } from "../../engine/model/error-code.ts";
import { isJobId } from "../../engine/model/ids.ts";
import { NlFailure, orFail } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { outputFormat } from "../print/print.ts";
import { outcomeSentence } from "../schedules/named-run.ts";
import { endSentence } from "./job-exit-code.ts";
import { listLine } from "./select/call-each.ts";
import { LIVE_STATES } from "./select/job-states.ts";
import type { SelectionArgs } from "./select/selection.ts";
import { checked, findTarget, runOfTarget } from "./select/targets.ts";

type Reader = Pick<Client, "selectJobs" | "waitJob">;

/** `cause` is why it did not succeed. */
type Outcome = { readonly id: string; readonly state: string; readonly cause: string };

/**
 * Prints the status of a job or a run in the three words that workflow engines poll for. They take
 * any exit code but 0 as "the status is unknown", so a failure is not an error.
 */
export async function printStatusWord(
  client: Reader,
  context: CommandContext<SelectionArgs>,
): Promise<number> {
  const { args, world } = context;
  const selector = { words: [...args.positionals], date: args.date };
  const target = checked(await findTarget(client, selector));
  const { id, state, cause } = await outcomeOf(client, target, context);
  const status = statusForState(state);
  if (status === "failed") world.err(`nl: ${cause}\n`);
  const note = status === "success" && target.job?.state === state && endSentence(target.job);
  if (note) world.err(`nl: ${note}\n`);
  world.out(listLine({ id, status }, status, outputFormat(args)));
  return 0;
}

async function outcomeOf(
  client: Reader,
  target: Target,
  context: CommandContext<SelectionArgs>,
): Promise<Outcome> {
  const { id, state, job, failure } = target;
  const run = runOfTarget(target, context);
  if (run !== null) return { id, state, cause: outcomeSentence({ ...run.flow, state }) };
  if (failure === undefined) {
    const cause = job?.state === state ? causeOf(job) : `some elements of ${id} did not complete`;
    return { id, state, cause };
  }
  // The outcome of a removed or expired job is remembered, and a wait returns it at once.
  if (failure.code === "expired") {
    const ended = orFail(await client.waitJob(id, context.world.interrupted));
    return { id: ended.id, state: ended.state, cause: causeOf(ended) };
  }
  // A full id was once printed by a submission. Anything else is more likely a typing error.
  if (failure.code !== "not_found" || !isJobId(id)) throw new NlFailure(fromFailure(failure));
  return { id, state: "failed", cause: failure.message };
}

const causeOf = (job: Job): string =>
  endSentence(job) || `${job.id} exited with code ${job.exitCode}`;

function statusForState(state: string): "running" | "success" | "failed" {
  if (state === "waiting" || LIVE_STATES.includes(state)) return "running";
  return state === "completed" ? "success" : "failed";
}
