import type { Client, Job, JobSelection, OutputChunk } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { jobPages } from "../jobs/select/job-pages.ts";
import { LIVE_STATES } from "../jobs/select/job-states.ts";
import { LogPrinter } from "../output/log-printer.ts";
import { reportStalledSteps } from "./report-stalled-steps.ts";
import { TimedLines } from "./timed-lines.ts";

type Reader = Pick<Client, "listJobs" | "getFlow" | "getJob" | "readOutput">;

const POLL_MILLIS = 200;
/** Each job uses one stream of a single connection. Further jobs are read when they finish. */
const FOLLOWED_MAX = 64;
const FINISHED_AT_ONCE = 16;
const NEW_JOBS_PAGE = 64;

/** Prints the output of a flow's jobs until all have finished, or the user interrupts. */
export async function followFlow(client: Client, flowId: string, world: World): Promise<void> {
  const ended = new AbortController();
  const signal = AbortSignal.any([ended.signal, world.interrupted]);
  void reportStalledSteps(client, { flowId, world, signal });
  try {
    await printFlowOutput(client, { flowId, world, signal });
  } finally {
    ended.abort();
  }
}

type Following = {
  readonly flowId: string;
  readonly world: World;
  readonly signal: AbortSignal;
};

async function printFlowOutput(client: Reader, following: Following): Promise<void> {
  const { flowId, world, signal } = following;
  const { flow, steps } = orFail(await client.getFlow(flowId));
  const names = new Map(steps.map(({ name, job }) => [job?.id ?? "", cleanLine(name)]));
  const output = new FlowOutput(client, following, { names, submittedAt: flow?.submittedAt ?? 0 });
  for (let isFinished = false; !isFinished && !signal.aborted;) {
    isFinished = await output.poll();
    if (!isFinished) await Bun.sleep(POLL_MILLIS);
  }
  await output.lines.flush(Number.POSITIVE_INFINITY);
  if (output.unread > 0) world.err(`nl: for the missing output: nl logs --flow ${flowId}\n`);
}

type Steps = { readonly names: ReadonlyMap<string, string>; readonly submittedAt: number };

/** Finds the jobs of a flow as they start. Elements are created only shortly before that. */
class FlowOutput {
  readonly lines: TimedLines;
  unread = 0;
  readonly #client: Reader;
  readonly #following: Following;
  /** By the id of a step's job. */
  readonly #names: ReadonlyMap<string, string>;
  readonly #width: number;
  /** The label of each job whose output has not been read to its end. */
  readonly #open = new Map<string, string>();
  readonly #streams = new Map<string, Promise<void>>();
  /** The arrays that may still have unread elements. */
  readonly #arrays = new Set<string>();
  /** The newest job that has been found, by array. */
  readonly #newestIds = new Map<string, string>();
  readonly #submittedAt: number;

  constructor(client: Reader, following: Following, { names, submittedAt }: Steps) {
    this.lines = new TimedLines(following.world);
    this.#client = client;
    this.#following = following;
    this.#names = names;
    this.#submittedAt = submittedAt;
    this.#width = Math.max(...names.values().map((name) => Bun.stringWidth(name)));
  }

  /** Returns whether the flow has finished. */
  async poll(): Promise<boolean> {
    // Whatever was written before the lines that have arrived by now is found in this round.
    const settledAt = this.lines.latestAt;
    const states = new Map<string, string>();
    const isFinished = (await this.#scan("", states)) === 0;
    for (const array of this.#arrays) {
      const state = states.get(array) ?? "";
      if (state !== "pending") await this.#scan(array, states);
      if (!LIVE_STATES.includes(state)) this.#arrays.delete(array);
    }
    const finished = [...this.#open.keys()].filter(
      (id) => !LIVE_STATES.includes(states.get(id) ?? ""),
    );
    for (const id of this.#open.keys()) {
      if (states.get(id) === "running" && this.#streams.size < FOLLOWED_MAX) void this.#read(id);
    }
    const waiting = finished.values();
    const drain = async (): Promise<void> => {
      for (const id of waiting) {
        await this.#read(id);
        this.#streams.delete(id);
        this.#open.delete(id);
      }
    };
    await Promise.all(Array.from({ length: FINISHED_AT_ONCE }, drain));
    await this.lines.flush(settledAt);
    return isFinished;
  }

  /**
   * Lists the steps, or the elements of an array. Adds the states of unfinished and of new jobs to
   * `states`, and returns how many were unfinished.
   */
  async #scan(array: string, states: Map<string, string>): Promise<number> {
    const { flowId: flow } = this.#following;
    const selection = { flow, array, submittedSince: this.#submittedAt };
    const before = states.size;
    for await (const { jobs } of jobPages(this.#client, {
      ...selection,
      states: [...LIVE_STATES],
    })) {
      for (const job of jobs.filter((one) => one.flow === flow)) states.set(job.id, job.state);
    }
    const unfinished = states.size - before;
    for (const job of (await this.#newJobs(selection)).filter((one) => one.flow === flow)) {
      states.set(job.id, job.state);
      if (array === "" && job.spec?.array !== undefined) this.#arrays.add(job.id);
      else this.#open.set(job.id, this.#label(job));
    }
    return unfinished;
  }

  /** Oldest first. */
  async #newJobs(selection: JobSelection & { readonly array: string }): Promise<readonly Job[]> {
    const found: Job[] = [];
    const newestId = this.#newestIds.get(selection.array);
    for (let cursor = ""; ;) {
      const request = { ...selection, limit: NEW_JOBS_PAGE, cursor };
      const { jobs, nextCursor } = orFail(await this.#client.listJobs(request));
      const known = jobs.findIndex(({ id }) => id === newestId);
      found.push(...(known < 0 ? jobs : jobs.slice(0, known)));
      if (known >= 0 || nextCursor === "") break;
      cursor = nextCursor;
    }
    if (found[0] !== undefined) this.#newestIds.set(selection.array, found[0].id);
    return found.reverse();
  }

  #label({ id, array, arrayIndex }: Job): string {
    const step = this.#names.get(array || id) ?? id;
    const name = array === "" ? step : `${step}/${arrayIndex}`;
    return `${name}${" ".repeat(Math.max(0, this.#width - Bun.stringWidth(name)))} | `;
  }

  #read(id: string): Promise<void> {
    const stream = this.#streams.get(id) ?? this.#print(id, this.#open.get(id) ?? "");
    this.#streams.set(id, stream);
    return stream;
  }

  async #print(jobId: string, label: string): Promise<void> {
    const { world, signal } = this.#following;
    let at = 0;
    const options = { jobId, label, showsTimes: false, since: 0, isChosen: false };
    const printer = new LogPrinter(
      { ...options, client: this.#client },
      world,
      this.lines.targets(() => at),
    );
    const request = {
      jobId,
      attempt: 0,
      offset: 0,
      tailBytes: 0,
      follow: true,
      untilJobOver: true,
    };
    for await (const chunk of this.#client.readOutput(request, signal)) {
      if (!chunk.ok) {
        if (signal.aborted) break;
        world.err(`nl: ${label}${cleanLine(chunk.error.message)}\n`);
        this.unread += 1;
        break;
      }
      for (const part of partsByTime(chunk.value)) {
        at = Math.max(at, part.at);
        await printer.print(part);
      }
    }
    await printer.end();
  }
}

/** Splits a chunk where its time of writing changes. */
function partsByTime(chunk: OutputChunk): readonly OutputChunk[] {
  const { offset, data, written } = chunk;
  if (written.length === 0) return [chunk];
  return written.map((mark, i) => {
    const from = i === 0 ? offset : mark.offset;
    const to = written[i + 1]?.offset ?? offset + data.length;
    return {
      ...chunk,
      offset: from,
      data: data.subarray(from - offset, to - offset),
      at: mark.at,
      written: [mark],
      ...(i > 0 && { skippedBytes: 0, skippedCause: "" }),
    };
  });
}
