import { firstOf, whenAborted } from "../../lib/first-of.ts";
import { cleanLine, clip } from "../../lib/text/clean-text.ts";
import type { ObjectStoreSettings } from "../../model/node/object-store-settings.ts";
import type { ObjectStorage } from "../../platform/blob-store.ts";
import type { Ports } from "../../platform/ports.ts";
import type { Timers } from "../../platform/timers.ts";
import type { Replica } from "../../replica/replica.ts";
import { type PublishedSettings, publishedSettings } from "../../state/blobs/store-settings.ts";

export type ConfiguredStore = ObjectStoreSettings & { readonly storage: ObjectStorage };

/** Times in milliseconds; the simulator uses a tenth of each. */
export const STORE_TIMES = {
  pollMillis: 500,
  /** The delay after an error doubles from here to `checkMillis`. */
  retryMillis: 1_000,
  /** How often a store that shows no errors is checked. */
  checkMillis: 30_000,
  backupRetryMillis: 60_000,
  /** How long a leader fails without interruption before it hands over leadership. */
  handOverMillis: 12_000,
  /** The longest time for which a server that has handed over leadership does not offer to lead. */
  standDownMillis: 3_600_000,
};

/** One server's settings for object storage, and its ports. */
export type StoreContext = Ports & {
  readonly nodeId: string;
  /** Null: the node has no store setting. */
  readonly store: ConfiguredStore | "off" | null;
  readonly replica: Pick<
    Replica,
    "view" | "status" | "time" | "listen" | "propose" | "successors" | "transferLeader"
  >;
  readonly times: typeof STORE_TIMES;
};

const ERROR_LENGTH_MAX = 1_000;

/** A server's own labels may be those of its previous start. */
export const otherServers = ({ replica, nodeId }: StoreContext): readonly PublishedSettings[] =>
  publishedSettings(replica.view).filter(({ node }) => node.id !== nodeId);

/** Rejects when the signal is aborted. */
export async function sleep(timers: Timers, millis: number, signal: AbortSignal): Promise<void> {
  await firstOf(whenAborted(signal), (finish) => timers.after(millis, finish));
  signal.throwIfAborted();
}

export const errorText = (error: unknown): string =>
  clip(cleanLine(error instanceof Error ? error.message : String(error)), ERROR_LENGTH_MAX);
