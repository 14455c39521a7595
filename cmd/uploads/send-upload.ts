import type { Client } from "../../engine/client/client.ts";
import { formatBytes } from "../../engine/ui/view/format.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { ProgressLine } from "../print/progress-line.ts";
import type { PackedUpload } from "./pack-upload.ts";
import { reportUpload } from "./report-upload.ts";

const CHUNK_BYTES = 1024 * 1024;
const ROUNDS_MAX = 5;

/** Sends an upload unless the cluster has it already. */
export async function sendUpload(
  client: Pick<Client, "putUpload">,
  packed: PackedUpload,
  world: World,
): Promise<void> {
  reportUpload(packed, world);
  const sending = { ...packed, client, world };
  // After a failover or restart the node has less than was sent, so everything is sent again.
  for (let round = 1; round <= ROUNDS_MAX; round++) if (await trySend(sending)) return;
  const sentence = `failed to send ${packed.path}: the receiving node was lost on every attempt`;
  throw nlFailure("unreachable", sentence, "check the cluster with nl status, then try again");
}

type Sending = PackedUpload & {
  readonly client: Pick<Client, "putUpload">;
  readonly world: World;
};

/** Sends the upload if needed. Returns false if the node lost the part already sent. */
async function trySend(sending: Sending): Promise<boolean> {
  const { client, path, world, hash, totalBytes } = sending;
  const probe = { hash, totalBytes, offset: 0, data: Buffer.alloc(0) as Buffer };
  const send = async (request: typeof probe) => {
    const response = orFail(await client.putUpload(request));
    if (response.copies === 1 && response.hasOtherServers) {
      world.err(`warning: only one node has ${path}: no other server could take a copy yet\n`);
    }
    return response;
  };
  if ((await send(probe)).complete) return true;
  const progress = new ProgressLine(world);
  try {
    for await (const data of chunks(sending.bytes())) {
      if (world.interrupted.aborted) throw new Interrupted("nothing was submitted");
      const { offset, complete } = await send({ ...probe, data });
      if (complete) return true;
      probe.offset += data.length;
      if (offset < probe.offset) return false;
      progress.show(offset / totalBytes, `${formatBytes(offset)} of ${path}`);
    }
    return false;
  } finally {
    progress.clear();
  }
}

/** Regroups the bytes into chunks of equal size, except for the last. */
async function* chunks(source: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of source) {
    parts.push(part);
    bytes += part.length;
    if (bytes < CHUNK_BYTES) continue;
    const joined = Buffer.concat(parts);
    let from = 0;
    for (; bytes - from >= CHUNK_BYTES; from += CHUNK_BYTES) {
      yield joined.subarray(from, from + CHUNK_BYTES);
    }
    parts = [joined.subarray(from)];
    bytes -= from;
  }
  if (bytes > 0) yield Buffer.concat(parts);
}
