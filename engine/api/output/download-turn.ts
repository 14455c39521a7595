import { nlError } from "../../model/error-code.ts";
import type { Reader } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";

type DownloadTurn = {
  /** For how long the client has not taken a chunk that is ready. Null while none is. */
  unreadMillis: number | null;
  end(): void;
};

/** The reader of larger data holds buffers of megabytes, and so waits for its turn. */
const SMALL_BYTES_MAX = 64 * 1024;
const UNREAD_MILLIS_MAX = 15_000;
const POLL_MILLIS = 1_000;

/** nl's own clients resume after this code. */
const STALLED = nlError(
  "overloaded",
  `the download was not read for ${UNREAD_MILLIS_MAX / 1_000} s, while others waited for their turn`,
  "download it again",
);

/** Waits for a turn. A download that has stalled is cut off, but only if another needs its turn. */
export async function downloadTurn(
  { readers, platform }: ApiContext,
  sizeBytes: number,
  cutOff: Reader["cutOff"],
): Promise<DownloadTurn> {
  if (sizeBytes <= SMALL_BYTES_MAX) return { unreadMillis: null, end: () => {} };
  const release = await readers.download.take();
  let stopPolling = (): void => {};
  const turn: DownloadTurn = {
    unreadMillis: null,
    end() {
      stopPolling();
      release();
    },
  };
  const poll = (): void => {
    stopPolling = platform.timers.after(POLL_MILLIS, poll);
    if (turn.unreadMillis === null) return;
    turn.unreadMillis += POLL_MILLIS;
    if (turn.unreadMillis > UNREAD_MILLIS_MAX && readers.download.shouldLeave(release))
      cutOff?.(STALLED);
  };
  if (cutOff !== undefined) poll();
  return turn;
}
