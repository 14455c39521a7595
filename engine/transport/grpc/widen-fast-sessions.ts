import { subscribe } from "node:diagnostics_channel";
import type { Http2Session, Http2Stream } from "node:http2";
import { WINDOW_BYTES } from "../../lib/network/direct-channel.ts";

/** A window limits a connection that has delivered two of them in this time. */
const PERIOD_MILLIS = 1_000;
/** A window holds what its connection delivers in this time. */
const WINDOW_MILLIS = 500;
const WINDOW_BYTES_MAX = 8 * 1024 * 1024;
/** The default of HTTP/2, with which a server starts. */
const SERVER_WINDOW_BYTES = 65_535;
const FILE_METHODS = /\/Read(Blobs|Artifacts|LocalArtifacts)$/;

type Created = { readonly stream: Http2Stream; readonly headers: Record<string, unknown> };
type Period = {
  readonly startedAt: number;
  readonly bytesBefore: number;
  readonly windowBytes: number;
};

const periods = new WeakMap<Http2Session, Period>();
const receivedFiles = new WeakMap<Http2Session, { bytes: number }>();
let isSubscribed = false;

/**
 * Widens the receive window of each gRPC connection of this process as far as its rate requires. A
 * slow one keeps a small window: its pings would queue behind more, and window updates are the only
 * sign of life that the sender of a large request gets.
 */
export function widenFastSessions(): void {
  if (isSubscribed) return;
  isSubscribed = true;
  // grpc-js has no such option, and does not expose its HTTP/2 sessions.
  subscribe("http2.server.stream.created", (message) => {
    const { session } = (message as Created).stream;
    if (session?.destroyed !== false) return;
    const windowBytes = widerWindow(session, session.socket.bytesRead, SERVER_WINDOW_BYTES);
    if (windowBytes === null) return;
    session.settings({ initialWindowSize: windowBytes });
    session.setLocalWindowSize(windowBytes);
  });
  subscribe("http2.client.stream.created", (message) => {
    const { stream, headers } = message as Created;
    if (FILE_METHODS.test(String(headers[":path"]))) followFileStream(stream);
  });
}

/** The runtime cannot widen a stream that is under way, so only the connection's window limits it. */
function followFileStream(stream: Http2Stream): void {
  const { session } = stream;
  if (session?.destroyed !== false) return;
  if (!receivedFiles.has(session)) session.settings({ initialWindowSize: WINDOW_BYTES_MAX });
  const received = receivedFiles.get(session) ?? { bytes: 0 };
  receivedFiles.set(session, received);
  stream.on("data", ({ length }: Buffer) => {
    received.bytes += length;
    const windowBytes = widerWindow(session, received.bytes, WINDOW_BYTES);
    if (windowBytes !== null && !session.destroyed) session.setLocalWindowSize(windowBytes);
  });
}

/** Records that a session has received `bytes` in all. Null if its window stays. */
function widerWindow(
  session: Http2Session,
  bytes: number,
  firstWindowBytes: number,
): number | null {
  const now = performance.now();
  const period = periods.get(session);
  const windowBytes = period?.windowBytes ?? firstWindowBytes;
  if (windowBytes === WINDOW_BYTES_MAX) return null;
  if (period === undefined || now - period.startedAt > PERIOD_MILLIS) {
    periods.set(session, { startedAt: now, bytesBefore: bytes, windowBytes });
    return null;
  }
  const deliveredBytes = bytes - period.bytesBefore;
  if (deliveredBytes < 2 * windowBytes) return null;
  const wantedBytes = Math.floor((deliveredBytes * WINDOW_MILLIS) / (now - period.startedAt));
  // A burst says little about the rate.
  const widerBytes = Math.min(WINDOW_BYTES_MAX, 4 * deliveredBytes, wantedBytes);
  periods.set(session, { startedAt: now, bytesBefore: bytes, windowBytes: widerBytes });
  return widerBytes;
}
