import { firstOf, whenAborted } from "../../lib/first-of.ts";
import { withBasePath } from "./base-path.ts";

/**
 * Over HTTP/1.1, all tabs of a browser share six connections to a server. Three streams stay open,
 * the others take turns on a fourth connection, and at least one remains for requests.
 */
const SLOTS = ["nl-stream-1", "nl-stream-2", "nl-stream-3"];
const TURN = "nl-stream-turn";
/** A page opens its streams one after another, and would wait for a whole round with each. */
const FIRST_TURN = "nl-stream-first-turn";
/** How long a turn lasts once the server has responded. */
const TURN_MILLIS = 250;
/** A server that does not respond, or a slow snapshot, must not block the other streams. */
const RESPONSE_MILLIS_MAX = 3_000;
const TURN_MILLIS_MAX = 30_000;
const PAUSE_MILLIS = { visible: 750, hidden: 5_000 };

export type StreamReader = {
  /** The path that resumes after the last event received. */
  readonly path: () => string;
  /** Called for every connection, to add the event listeners. */
  readonly onOpen: (source: EventSource) => void;
  readonly onPause?: () => void;
  /** True during events that cannot be resumed in the middle. */
  readonly isBusy?: () => boolean;
};

/**
 * Reads a resumable event stream, and returns a function that stops it. A visible tab keeps the
 * stream open if a slot is free. Otherwise it connects briefly at intervals to catch up.
 */
export function readStream(reader: StreamReader): () => void {
  let current = new AbortController();
  const restart = (): void => {
    current.abort();
    current = new AbortController();
    void run(reader, current.signal);
  };
  document.addEventListener("visibilitychange", restart);
  restart();
  return () => {
    document.removeEventListener("visibilitychange", restart);
    current.abort();
  };
}

async function run(reader: StreamReader, signal: AbortSignal): Promise<void> {
  const stay = () => connect(reader, signal, () => wait(null, signal));
  const catchUp = () => connect(reader, signal, (source) => turn(reader, source, signal));
  // Outside a secure context there are no locks, and only hidden tabs give up their connections.
  const locks: LockManager | undefined = navigator.locks;
  for (let queue = FIRST_TURN; !signal.aborted; queue = TURN) {
    if (locks === undefined) await (document.hidden ? catchUp() : stay());
    else {
      await inFreeSlot(locks, stay);
      // The request is rejected if the signal aborts while it is queued.
      await locks.request(queue, { signal }, catchUp).catch(() => undefined);
    }
    await wait(PAUSE_MILLIS[document.visibilityState], signal);
  }
}

async function inFreeSlot(locks: LockManager, use: () => Promise<void>): Promise<void> {
  for (const slot of document.hidden ? [] : SLOTS) {
    await locks.request(slot, { ifAvailable: true }, (lock) => lock && use());
  }
}

async function connect(
  reader: StreamReader,
  signal: AbortSignal,
  until: (source: EventSource) => Promise<void>,
): Promise<void> {
  if (signal.aborted) return;
  const source = new EventSource(withBasePath(reader.path()));
  reader.onOpen(source);
  await until(source);
  source.close();
  reader.onPause?.();
}

async function turn(reader: StreamReader, source: EventSource, signal: AbortSignal): Promise<void> {
  const start = Date.now();
  const mustWait = (): boolean =>
    source.readyState === EventSource.CONNECTING
      ? Date.now() - start < RESPONSE_MILLIS_MAX
      : Date.now() - start < TURN_MILLIS_MAX && reader.isBusy?.() === true;
  while (!signal.aborted && mustWait()) await wait(TURN_MILLIS / 5, signal);
  await wait(TURN_MILLIS, signal);
}

/** Resolves when the time has passed or the signal aborts. With null, only the signal counts. */
function wait(millis: number | null, signal: AbortSignal): Promise<void> {
  return firstOf(whenAborted(signal), (fire) => {
    const timer = millis === null ? undefined : setTimeout(fire, millis);
    return () => clearTimeout(timer);
  });
}
