import { subscribe } from "node:diagnostics_channel";
import type { Http2Session, Http2Stream } from "node:http2";
import { WINDOW_BYTES } from "../../lib/direct-channel.ts";

/** A connection is fast if it has delivered two windows in this time. */
const PERIOD_MILLIS = 1_000;

type Period = { readonly startedAt: number; readonly bytesBefore: number };

/** Null once the window is wide. */
const periods = new WeakMap<Http2Session, Period | null>();
let isSubscribed = false;

/**
 * Widens the window for requests on each fast connection to a gRPC server of this process. A slow
 * one keeps 64 KiB: its pings would queue behind more, and window updates are the only sign of life
 * that the sender of a large request gets.
 */
export function widenFastSessions(): void {
  // grpc-js has no such option for servers, and does not expose its HTTP/2 sessions.
  if (!isSubscribed) subscribe("http2.server.stream.created", onStream);
  isSubscribed = true;
}

function onStream(message: unknown): void {
  const { session } = (message as { readonly stream: Http2Stream }).stream;
  if (session === undefined || session.destroyed) return;
  const period = periods.get(session);
  if (period === null) return;
  const [now, bytes] = [performance.now(), session.socket.bytesRead];
  if (period === undefined || now - period.startedAt > PERIOD_MILLIS) {
    periods.set(session, { startedAt: now, bytesBefore: bytes });
  } else if (bytes - period.bytesBefore >= 2 * WINDOW_BYTES) {
    periods.set(session, null);
    session.settings({ initialWindowSize: WINDOW_BYTES });
    session.setLocalWindowSize(WINDOW_BYTES);
  }
}
