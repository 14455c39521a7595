import { open } from "node:fs/promises";
import type { UploadPatch } from "../../platform/upload-store.ts";

export const patchedBytes = ({ steps }: UploadPatch): number =>
  steps.reduce((sum, { data, baseBytes }) => sum + data.length + baseBytes, 0);

/** The chunk that a patch describes. Null if the base cannot supply its ranges. */
export async function applyPatch(basePath: string, patch: UploadPatch): Promise<Buffer | null> {
  try {
    await using base = await open(basePath, "r");
    const chunk = Buffer.allocUnsafe(patchedBytes(patch));
    let filled = 0;
    for (const { data, baseOffset, baseBytes } of patch.steps) {
      chunk.set(data, filled);
      filled += data.length;
      if (baseBytes === 0) continue;
      const { bytesRead } = await base.read(chunk, filled, baseBytes, baseOffset);
      if (bytesRead < baseBytes) return null;
      filled += baseBytes;
    }
    return chunk;
  } catch {
    return null;
  }
}
