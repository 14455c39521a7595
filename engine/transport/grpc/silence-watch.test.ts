import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { SilenceWatch } from "./silence-watch.ts";

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** A connection with a call in progress, and with the ping times of a client. */
function watched() {
  const peer = { bytes: 0, isClosed: false, pings: [] as (() => void)[] };
  const watch = new SilenceWatch(
    { intervalMillis: 500, timeoutMillis: 1_000 },
    { receivedBytes: () => peer.bytes, close: () => Object.assign(peer, { isClosed: true }) },
  );
  const endCall = watch.onCall({ ping: (onReply) => peer.pings.push(() => onReply(null)) });
  /** Lets time pass, with `step` at each interval. */
  const pass = (millis: number, step = (): void => {}, intervalMillis = 50): void => {
    for (let at = 0; at < millis; at += intervalMillis) {
      jest.advanceTimersByTime(intervalMillis);
      step();
    }
  };
  const reply = (): void => {
    peer.bytes += 17 * peer.pings.length;
    for (const onReply of peer.pings.splice(0)) onReply();
  };
  const trickle = (): void => {
    peer.bytes += 1;
  };
  return { peer, watch, endCall, pass, reply, trickle };
}

test("a peer that freezes on a fast link is given up within 1.5 s", () => {
  const { peer, pass, reply } = watched();
  pass(10_000, reply);
  const wasClosed = peer.isClosed;

  pass(1_500);

  expect([wasClosed, peer.isClosed]).toEqual([false, true]);
});

test("data that holds up the replies keeps the connection open, and is answered with pings", () => {
  const { peer, watch, pass, trickle } = watched();

  pass(35_000, trickle, 500);

  expect(peer.isClosed).toBe(false);
  expect(peer.pings).toHaveLength(5);
  expect(watch.isBacklogged).toBe(true);
});

test("a slow link may stall for up to 15 s", () => {
  const { peer, pass, trickle } = watched();
  pass(10_000, trickle, 500);

  pass(14_000);
  const wasClosed = peer.isClosed;
  pass(1_500);

  expect([wasClosed, peer.isClosed]).toEqual([false, true]);
});

test("a link that has become fast again gets the short timeout back", () => {
  const { peer, pass, reply, trickle } = watched();
  pass(10_000, trickle, 500);
  pass(10_000, reply);

  pass(1_500);

  expect(peer.isClosed).toBe(true);
});

test("a connection without calls is neither pinged nor closed", () => {
  const { peer, pass, endCall } = watched();

  endCall();
  pass(60_000);

  expect(peer).toMatchObject({ isClosed: false, pings: [] });
});
