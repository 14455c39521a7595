import type { Job } from "../../../engine/client/client.ts";
import {
  bytesToCompare,
  isSameInput,
  otherInputError,
  parseReceived,
} from "../../../engine/model/wire/input-checksum.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";
import { type BufferedInput, CHUNK_BYTES_MAX } from "./buffered-input.ts";

/** How soon an interrupt is noticed while no input arrives. */
const POLL_MILLIS = 200;

type Comparing = {
  readonly input: BufferedInput;
  /** The job was created by an earlier submission with the same id. */
  readonly existed: boolean;
  readonly world: Pick<World, "err" | "inIsTerminal" | "interrupted">;
};

/**
 * Fails if a finished job received other input than this command's. Streamed input is not part of
 * the spec, so the cluster cannot reject it when an id is used again.
 */
export async function compareInput(job: Job, { input, existed, world }: Comparing): Promise<void> {
  const received = parseReceived(job.attempts.at(-1)?.receivedInput ?? "");
  if (received === null || world.inIsTerminal) {
    if (existed) world.err(`nl: job ${job.id} already existed; its input was not compared\n`);
    return;
  }
  const bytes = bytesToCompare(received);
  while (input.dropped.bytes < bytes) {
    if (world.interrupted.aborted) return;
    const missing = Math.min(bytes - input.dropped.bytes, CHUNK_BYTES_MAX);
    const { data, end } = await input.peek(POLL_MILLIS, missing);
    input.drop(data.length);
    if (end) break;
  }
  if (!isSameInput(received, input.dropped)) throw new NlFailure(otherInputError(job.id));
}
