import type { Client } from "../../../engine/client/client.ts";
import { pause } from "../../../engine/client/pause.ts";
import { orFail } from "../../cli/nl-failure.ts";
import type { CommandContext } from "../../cli/world.ts";
import { reportWaiting } from "../submit/report-waiting.ts";

/** The node stops a job whose input stream is silent for 60 s. */
const KEEPALIVE_MILLIS = 5_000;
const STOP_MILLIS_MAX = 10_000;

/** Keeps a debug job alive, and removes it when it is disposed. */
export class DebugSession implements AsyncDisposable {
  readonly #client: Client;
  readonly #jobId: string;
  readonly #ended = new AbortController();

  constructor(client: Client, jobId: string) {
    this.#client = client;
    this.#jobId = jobId;
  }

  /** False if the job has finished without running, or the user has interrupted the wait. */
  async start({ args, world }: CommandContext): Promise<boolean> {
    const { interrupted } = world;
    const stopReporting = reportWaiting(this.#client, { jobId: this.#jobId, world, args });
    try {
      while (!interrupted.aborted) {
        const response = await this.#sendKeepalive(interrupted);
        if (interrupted.aborted || orFail(response).closed) break;
        if (orFail(response).waits) continue;
        void this.#keepAlive();
        return true;
      }
      return false;
    } finally {
      stopReporting();
    }
  }

  /** Errors are ignored: without keepalives, the job ends by itself. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort();
    await this.#client.cancelJob(this.#jobId);
    const finished = await this.#client.waitJob(this.#jobId, AbortSignal.timeout(STOP_MILLIS_MAX));
    if (finished.ok) await this.#client.removeJob(this.#jobId);
  }

  async #keepAlive(): Promise<void> {
    const { signal } = this.#ended;
    while (!signal.aborted) {
      await this.#sendKeepalive(signal);
      await pause(KEEPALIVE_MILLIS, signal);
    }
  }

  #sendKeepalive(signal: AbortSignal): ReturnType<Client["writeInput"]> {
    const chunk = { jobId: this.#jobId, offset: 0, data: new Uint8Array(), end: false };
    return this.#client.writeInput(chunk, signal);
  }
}
