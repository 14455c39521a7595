import type { Client } from "../../engine/client/client.ts";
import { formatBytes } from "../../engine/ui/view/format.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { CHUNK_BYTES_MIN } from "./chunk-size.ts";
import { pruneCache, readLastUpload, saveCacheFile } from "./last-upload.ts";
import type { PackedUpload } from "./pack-upload.ts";
import { reportUpload } from "./report-upload.ts";
import { lacksCopy, sendArchive, type Transfer } from "./send-archive.ts";
import { sendDivided } from "./send-divided.ts";

export type UploadClient = Pick<Client, "putUpload" | "putUploadList">;

/** Sends what the cluster lacks of an upload. */
export async function sendUpload(
  client: UploadClient,
  packed: PackedUpload,
  world: World,
): Promise<void> {
  reportUpload(packed, world);
  const { path, totalBytes } = packed;
  const progress = new ProgressLine(world);
  const arrived = new Map<string, number>();
  let arrivedBytes = 0;
  const onProgress = (hash: string, bytes: number): void => {
    arrivedBytes += bytes - (arrived.get(hash) ?? 0);
    arrived.set(hash, bytes);
    progress.show(
      Math.min(1, arrivedBytes / totalBytes),
      `${formatBytes(arrivedBytes)} of ${path}`,
    );
  };
  const transfer = { client, world, path, onProgress, chunkBytes: CHUNK_BYTES_MIN };
  const isCopied = await send(client, transfer, packed).finally(() => progress.clear());
  if (isCopied) return;
  world.err(`warning: only one node has ${path}: no other server could take a copy yet\n`);
}

/** Returns false if a second copy is missing. */
async function send(
  client: UploadClient,
  transfer: Transfer,
  packed: PackedUpload,
): Promise<boolean> {
  const { hash, totalBytes, content } = packed;
  if (content.kind === "divided") {
    const isCopied = await sendDivided(transfer, content);
    orFail(await client.putUploadList(content.archives.map((archive) => archive.hash)));
    return isCopied;
  }
  const sending = { transfer, hash, totalBytes, content };
  if (content.kind === "stream" || content.lastUploadPath === null) {
    return !lacksCopy(await sendArchive(sending, null));
  }
  const taken = await sendArchive(sending, readLastUpload(content.lastUploadPath));
  saveCacheFile(content.lastUploadPath, content.index);
  pruneCache(content.lastUploadPath);
  return !lacksCopy(taken);
}
