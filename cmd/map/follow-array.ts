import type {
  Client,
  FinishedElement,
  Job,
  OutputChunk,
  WaitElementsResponse,
} from "../../engine/client/client.ts";
import { pause } from "../../engine/client/pause.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { nlError } from "../../engine/model/error-code.ts";
import type { ArraySpec } from "../../engine/model/job-spec.ts";
import { batchMillis } from "../../engine/model/jobs/element-pace.ts";
import { formatCount } from "../../engine/ui/view/format.ts";
import type { Args } from "../cli/args.ts";
import { Interrupted, UNREAD } from "../cli/interrupted.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import {
  EXIT_INTERRUPTED,
  EXIT_NL_ERROR,
  EXIT_PARTLY_FAILED,
  reportError,
} from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import { cancelOnInterrupt } from "../jobs/cancel-on-interrupt.ts";
import { endSentence } from "../jobs/job-exit-code.ts";
import { NotePrinter } from "../jobs/notes/note-printer.ts";
import { ArrayProgress } from "./array-progress.ts";
import { describeFailure, ElementProblems } from "./array-report.ts";
import { ElementOutput } from "./element-output.ts";
import { LiveLines } from "./live-lines.ts";

type Following = {
  readonly client: Pick<Client, "waitElements" | "readOutput" | "getJob" | "cancelJob">;
  /** Another source of finished elements than the client. Their lines are not printed as they come. */
  readonly elements?: Pick<Client, "waitElements">;
  readonly args?: Args;
  readonly world: World;
  readonly jobId: string;
  readonly inOrder: boolean;
  readonly isTagged: boolean;
  readonly isLineBuffered?: boolean;
  /** Needed for the tags of items with several values, and for the lines of a partial rerun. */
  readonly array?: Pick<ArraySpec, "only" | "columns" | "batch"> | null | undefined;
  /** Whether an interrupt cancels the array, or only stops following it. */
  readonly cancels: boolean;
};

type Problems = { readonly failures: ElementProblems; readonly gaps: ElementProblems };

/** Prints the output of an array's elements as they finish, and returns the exit code. */
export async function followArray(following: Following): Promise<number> {
  const { client, world, jobId, isTagged, cancels } = following;
  const problems = { failures: new ElementProblems(), gaps: new ElementProblems() };
  const progress = new ArrayProgress(following);
  using notes = new NotePrinter(world, () => progress.clear());
  using live = liveLines(following, (job, lines) => output.printLines(job, lines));
  const reader = live ?? client;
  const output: ElementOutput = new ElementOutput({
    client: reader,
    layout: { ...following.array },
    world,
    isTagged,
    beforeWrite: () => progress.clear(),
    onGap: (element, reason) => problems.gaps.add(element, reason),
  });
  const stopCancelling = cancels ? startCancelling(following) : () => {};
  try {
    for await (const batch of batches(following.elements ?? reader, following)) {
      const { array, elements, done } = batch;
      await output.print(elements, world.interrupted);
      addOutcomes(elements, problems.failures, world.interrupted.aborted ? null : notes);
      if (array === undefined) continue;
      if (done) {
        progress.clear();
        notes.end();
        return report(array, problems, following);
      }
      await progress.show(array, batch);
    }
    throw new Interrupted(`${jobId} was not cancelled: nl map --attach ${jobId}`);
  } finally {
    progress.clear();
    stopCancelling();
  }
}

function liveLines(
  { client, array, isLineBuffered, elements }: Following,
  print: (element: Job, lines: OutputChunk) => Promise<void>,
): LiveLines | null {
  return isLineBuffered && !elements
    ? new LiveLines({ client, only: array?.only ?? [], print })
    : null;
}

/** Makes an interrupt cancel the array, until the returned function is called. */
function startCancelling({ client, world, jobId }: Following): () => void {
  if (world.errIsTerminal) {
    const again = asTyped(`nl map --attach ${jobId}`, world.env);
    world.err(`nl: if this terminal closes, the array keeps running: ${again}\n`);
  }
  return cancelOnInterrupt(client, jobId, world);
}

/** The list of failures has the outcomes of the first elements that failed. */
function addOutcomes(
  elements: readonly FinishedElement[],
  failures: ElementProblems,
  notes: NotePrinter | null,
): void {
  for (const job of elements.flatMap((element) => element.job ?? [])) {
    const isListed = hasFailed(job) && failures.add(job, describeFailure(job));
    notes?.add(job, isListed ? { except: "outcome" } : {});
  }
}

/** An element that was cancelled before it started is only counted. */
const hasFailed = ({ state, startedAt }: Job): boolean =>
  state === "failed" || (state === "cancelled" && startedAt > 0);

async function* batches(
  client: Pick<Client, "waitElements">,
  following: Following,
): AsyncGenerator<WaitElementsResponse> {
  const { world, jobId, inOrder, cancels } = following;
  const signal = cancels ? new AbortController().signal : world.interrupted;
  let position = { next: 0, open: [] as number[] };
  const startedAt = performance.now();
  while (!signal.aborted) {
    const requestedAt = performance.now();
    const request = { jobId, inOrder, ...position, withOutput: true };
    const answer = await client.waitElements(request, signal);
    if (signal.aborted) return;
    if (!answer.ok) {
      const { code, hint } = answer.error;
      const isFinal = ["invalid_argument", "not_found", "expired", "refused"].includes(code);
      const again = `the array was not cancelled; to follow it again: nl map --attach ${jobId}`;
      throw new NlFailure({ ...answer.error, hint: isFinal ? hint : again });
    }
    const { next, open } = answer.value;
    position = { next, open };
    yield answer.value;
    const restMillis =
      requestedAt + batchMillis(answer.value, requestedAt - startedAt) - performance.now();
    if (restMillis > 0) await pause(restMillis, signal);
  }
}

function report(array: Job, { failures, gaps }: Problems, following: Following): number {
  const { world } = following;
  const { errIsTerminal } = world;
  const { aborted, reason } = world.interrupted;
  if (aborted && reason === UNREAD) return EXIT_INTERRUPTED;
  if (gaps.count > 0 && !aborted)
    world.err(`nl: output is missing from these elements:\n${gaps.text(errIsTerminal)}`);
  if (array.state !== "completed") {
    world.err(`nl: ${arraySummary(array)}\n${aborted ? "" : failures.text(errIsTerminal)}`);
    const hint = `to run the items that did not complete: nl rerun ${array.id} --failed`;
    if (array.elements !== undefined) world.err(`hint: ${asTyped(hint, world.env)}\n`);
  }
  // Output is not printed after an interrupt, so even a completed array is no success.
  if (aborted) return EXIT_INTERRUPTED;
  if (array.state !== "completed") return EXIT_PARTLY_FAILED;
  return gaps.count === 0 ? 0 : reportIncomplete(array, following);
}

function reportIncomplete(array: Job, { world, args }: Following): number {
  const hint = `to read it again: nl map --attach ${array.id}; to run an item again: nl rerun ${array.id}/INDEX`;
  const error = nlError("output_incomplete", "the output is incomplete", hint);
  reportError(error, world, args?.output ?? null);
  return EXIT_NL_ERROR;
}

function arraySummary(array: Job): string {
  if (array.elements === undefined || array.reason === "not-started") return endSentence(array);
  const { total, completed, failed } = array.elements;
  const counts = [`${formatCount(failed)} of ${formatCount(total)} failed`];
  const rest = total - completed - failed;
  if (rest > 0) counts.push(`${formatCount(rest)} cancelled or not started`);
  const [, ...causes] = cleanLine(array.detail).split("; ");
  const cause = array.state === "cancelled" ? ["the array was cancelled"] : causes;
  return [counts.join(", "), ...cause].join("; ");
}
