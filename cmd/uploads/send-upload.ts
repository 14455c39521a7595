import type { Client } from "../../engine/client/client.ts";
import { formatBytes } from "../../engine/ui/view/format.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { CHUNK_BYTES_MIN, nextChunkBytes } from "./chunk-size.ts";
import type { PackedUpload } from "./pack-upload.ts";
import { reportUpload } from "./report-upload.ts";

const CHUNK_BYTES_MAX = 1024 * 1024;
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

type UploadTaken = { readonly offset: number; readonly complete: boolean };

type Sending = PackedUpload & {
  readonly client: Pick<Client, "putUpload">;
  readonly world: World;
};

/** Sends the upload if needed. Returns false if the node lost the part already sent. */
async function trySend(sending: Sending): Promise<boolean> {
  const { path, world, totalBytes } = sending;
  // The node may have a part already, from an interrupted command or a concurrent one.
  let taken = await put(sending, 0, Buffer.alloc(0));
  if (taken.complete) return true;
  const progress = new ProgressLine(world);
  let [chunkBytes, end] = [CHUNK_BYTES_MIN, 0];
  try {
    for await (const chunk of chunks(sending.bytes(), () => chunkBytes)) {
      end += chunk.length;
      if (taken.offset >= end) continue;
      const [data, sentAt] = [chunk.subarray(taken.offset - end), performance.now()];
      taken = await put(sending, taken.offset, data);
      if (taken.complete || taken.offset < end) break;
      chunkBytes = nextChunkBytes(data.length, performance.now() - sentAt, CHUNK_BYTES_MAX);
      progress.show(taken.offset / totalBytes, `${formatBytes(taken.offset)} of ${path}`);
    }
    return taken.complete;
  } finally {
    progress.clear();
  }
}

async function put(sending: Sending, offset: number, data: Buffer): Promise<UploadTaken> {
  const { client, path, world, hash, totalBytes } = sending;
  if (world.interrupted.aborted) throw new Interrupted("nothing was submitted");
  const response = orFail(await client.putUpload({ hash, totalBytes, offset, data }));
  if (response.copies === 1 && response.hasOtherServers) {
    world.err(`warning: only one node has ${path}: no other server could take a copy yet\n`);
  }
  // Another sender has got ahead, but only into this chunk.
  const takenBytes = response.offset - offset;
  const isPartlyTaken = !response.complete && takenBytes > 0 && takenBytes < data.length;
  return isPartlyTaken ? put(sending, response.offset, data.subarray(takenBytes)) : response;
}

/** Regroups the bytes into chunks of the size that is wanted at the time, except for the last. */
async function* chunks(
  source: AsyncIterable<Uint8Array>,
  chunkBytes: () => number,
): AsyncGenerator<Buffer> {
  let parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of source) {
    parts.push(part);
    bytes += part.length;
    if (bytes < chunkBytes()) continue;
    let rest = Buffer.concat(parts);
    for (let size = chunkBytes(); rest.length >= size; size = chunkBytes()) {
      yield rest.subarray(0, size);
      rest = rest.subarray(size);
    }
    [parts, bytes] = [[rest], rest.length];
  }
  if (bytes > 0) yield Buffer.concat(parts);
}
