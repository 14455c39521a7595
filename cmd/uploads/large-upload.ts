import type { Client } from "../../engine/client/client.ts";
import { LARGE_BYTES } from "../../engine/model/blobs/store-limits.ts";
import { formatBytes } from "../../engine/ui/view/format.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { openClient } from "../connection/connect.ts";
import { ProgressLine } from "../print/progress-line.ts";

export type ReadObserver = Disposable & {
  /**
   * Called before anything is read. A compressed archive will turn out larger. Of several archives,
   * only the largest must fit, because the cluster may have the others.
   */
  readonly onPlanned: (totalBytes: number, largestBytes?: number) => Promise<void>;
  readonly onRead: (bytes: number) => void;
};

/** Asks the cluster whether a large upload fits before it is read, and then shows the progress. */
export function observeLargeUpload(path: string, context: CommandContext): ReadObserver {
  const progress = new ProgressLine(context.world);
  let [readBytes, plannedBytes] = [0, 0];
  return {
    async onPlanned(totalBytes, largestBytes = totalBytes) {
      [readBytes, plannedBytes] = [0, totalBytes];
      if (largestBytes <= LARGE_BYTES) return;
      const client = await openClient(context.args, context.world).catch(() => null);
      if (client) await requireFit(client, path, largestBytes).finally(() => client.close());
    },
    onRead(bytes) {
      readBytes += bytes;
      if (readBytes <= LARGE_BYTES) return;
      if (context.world.interrupted.aborted) throw new Interrupted("nothing was submitted");
      const fraction = readBytes <= plannedBytes ? readBytes / plannedBytes : null;
      progress.show(fraction, `read ${formatBytes(readBytes)} of ${path}`);
    },
    [Symbol.dispose]: () => progress.clear(),
  };
}

/** Other errors are left to the command, because a dry run needs no cluster and no permission. */
export async function requireFit(
  client: Pick<Client, "putUpload">,
  path: string,
  totalBytes: number,
): Promise<void> {
  const query = { hash: "0".repeat(64), totalBytes, offset: 0, data: Buffer.alloc(0) };
  const answer = await client.putUpload(query);
  if (answer.ok) return;
  const { code, message, hint } = answer.error;
  if (!["invalid_argument", "low_disk", "refused"].includes(code)) return;
  throw nlFailure(
    code === "invalid_argument" ? "too_large" : code,
    `upload: ${path}: ${message}`,
    hint,
  );
}
