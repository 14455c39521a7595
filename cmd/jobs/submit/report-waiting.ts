import type { Client } from "../../../engine/client/client.ts";
import { pause } from "../../../engine/client/pause.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import type { NodeChange } from "../../../engine/model/node/node-change.ts";
import type { Args } from "../../cli/args.ts";
import { type NlFailure, nlFailure } from "../../cli/nl-failure.ts";
import { asTyped } from "../../cli/program-name.ts";
import type { World } from "../../cli/world.ts";
import { ProgressLine } from "../../print/progress-line.ts";

type ReportOptions = {
  readonly jobId: string;
  readonly world: World;
  /** Selects the cluster, for a hint that fits how its nodes are started. */
  readonly args?: Args;
  /** Nothing is printed if the job starts within this time. */
  readonly quietMillis?: number;
  readonly pollMillis?: number;
  /** Called instead of a report if no present node could ever run the job. */
  readonly onUnrunnable?: (failure: NlFailure) => Promise<void>;
};

/** Most jobs start sooner, and so cost no extra call. */
const FIRST_CHECK_MILLIS = 150;

type JobReader = Pick<Client, "getJob">;

/**
 * Reports why a job has not started: on a terminal in a transient status line, otherwise once per
 * state. Returns a function that stops the reporting.
 */
export function reportWaiting(client: JobReader, options: ReportOptions): () => void {
  const started = new AbortController();
  const line = new ProgressLine(options.world);
  void pollAndReport(client, options, { line, signal: started.signal });
  return () => {
    started.abort();
    line.clear();
  };
}

async function pollAndReport(
  client: JobReader,
  options: ReportOptions,
  { line, signal }: { readonly line: ProgressLine; readonly signal: AbortSignal },
): Promise<void> {
  const reported = new Set<string>();
  const { jobId, quietMillis = 1_500, pollMillis = 1_000 } = options;
  let delayMillis = checksEarly(options) ? Math.max(0, quietMillis - FIRST_CHECK_MILLIS) : 0;
  await pause(quietMillis - delayMillis, signal);
  while (!signal.aborted) {
    const waiting = await waitStatus(client, jobId);
    if (signal.aborted || waiting === null) break;
    if (waiting.isUnrunnable && options.onUnrunnable) await giveUp(client, options);
    else if (delayMillis === 0 || waiting.remedy !== "")
      await print(waiting, options, { line, reported });
    await pause(delayMillis || pollMillis, signal);
    delayMillis = 0;
  }
  line.clear();
}

/** These learn at once of a wait that only a change to a node can end. */
const checksEarly = ({ world, onUnrunnable }: ReportOptions): boolean =>
  world.errIsTerminal || onUnrunnable !== undefined;

/** The state that was polled may be from before a change to a node, so the leader must confirm it. */
async function giveUp(client: JobReader, options: ReportOptions): Promise<void> {
  const answer = await client.getJob(options.jobId);
  if (!answer.ok || !answer.value.isUnrunnable) return;
  const { job, remedy = "", nodeChange } = answer.value;
  const words = job?.waitingFor ?? "";
  const reason = cleanLine(remedy === "" ? words : words.replace(`: ${remedy}`, ""));
  const steps = [
    await remedyFor({ remedy: cleanLine(remedy), nodeChange }, options),
    "to wait for such a node, pass --pending-timeout TIME",
  ];
  const message = `no node can run this job: ${reason.replace(/^waits for/, "it needs")}`;
  await options.onUnrunnable?.(nlFailure("refused", message, steps.filter(Boolean).join("; ")));
}

async function print(
  waiting: Waiting,
  options: ReportOptions,
  { line, reported }: { readonly line: ProgressLine; readonly reported: Set<string> },
): Promise<void> {
  const { words, remedy, state } = waiting;
  const { world } = options;
  // A remedy is printed permanently, because the status line is cut at the terminal's width.
  if (world.errIsTerminal && remedy === "") return line.show(null, words);
  if (words === "" || reported.has(remedy || state)) return;
  reported.add(state).add(remedy || state);
  line.clear();
  world.err(remedy === "" ? `${words}\n` : await withHint(waiting, options));
}

/** The reason for a wait, and a second line with its remedy. */
export async function withHint(
  { words, remedy, nodeChange }: Omit<Waiting, "state">,
  options: Pick<ReportOptions, "args" | "world">,
): Promise<string> {
  const hint = asTyped(await remedyFor({ remedy, nodeChange }, options), options.world.env);
  return `${words.replace(`: ${remedy}`, "")}\nhint: ${hint}\n`;
}

async function remedyFor(
  { remedy, nodeChange }: Pick<Waiting, "remedy" | "nodeChange">,
  { args, world }: Pick<ReportOptions, "args" | "world">,
): Promise<string> {
  const { remedyHint, targetedCluster } = await import("./remedy-hint.ts");
  const local = args === undefined ? null : targetedCluster(args, world);
  return nodeChange === undefined ? remedy : cleanLine(remedyHint(nodeChange, local));
}

type Waiting = {
  readonly state: string;
  readonly words: string;
  readonly remedy: string;
  readonly nodeChange?: NodeChange | undefined;
  readonly isUnrunnable?: boolean | undefined;
};

const NOT_KNOWN: Waiting = { state: "", words: "", remedy: "" };

/** Returns null once the job is no longer waiting. */
async function waitStatus(client: JobReader, jobId: string): Promise<Waiting | null> {
  const answer = await client.getJob(jobId, { stale: true });
  if (!answer.ok || answer.value.job === undefined) return NOT_KNOWN;
  const { id, state, waitingFor } = answer.value.job;
  const reason = cleanLine(waitingFor);
  const why = reason === "" ? "" : `: ${reason}`;
  // Avoid repeating the verb of "waits for build (01j9xk5a)".
  const waits = reason.startsWith("waits ") ? reason : `waits${why}`;
  const remedy = cleanLine(answer.value.remedy ?? "");
  const { nodeChange, isUnrunnable } = answer.value;
  if (state === "pending")
    return { state, words: `nl: ${id} ${waits}`, remedy, nodeChange, isUnrunnable };
  return state === "assigned" ? { state, words: why && `nl: ${id}${why}`, remedy } : null;
}
