import { beforeEach, expect, test } from "bun:test";
import type { AttemptId } from "../../model/ids.ts";
import { TURN_WAIT_MILLIS, WaitingStarts } from "./waiting-starts.ts";

const [A, B, C, D] = ["a.1", "b.1", "c.1", "d.1"] as [AttemptId, AttemptId, AttemptId, AttemptId];

let ended: Set<AttemptId>;
let nowMillis: number;
let results: Record<string, boolean>;
let waiting: WaitingStarts;

beforeEach(() => {
  [ended, nowMillis, results] = [new Set(), 0, {}];
  waiting = new WaitingStarts({
    hasEnded: (attemptId) => ended.has(attemptId),
    nowMillis: () => nowMillis,
    after: () => () => undefined,
  });
  waiting.add(C, { ahead: [A, B], slots: 2 }, (isDue) => Object.assign(results, { [C]: isDue }));
  waiting.add(D, { ahead: [A, B, C], slots: 2 }, (isDue) => Object.assign(results, { [D]: isDue }));
});

function end(attemptId: AttemptId): void {
  ended.add(attemptId);
  waiting.releaseDue();
}

test("each end releases one start, whichever slot it frees", () => {
  end(B);
  expect(results).toEqual({ [C]: true });

  end(C);
  expect(results).toEqual({ [C]: true, [D]: true });
});

test("a start has expired after a suspend, although its timer has not fired", () => {
  nowMillis += TURN_WAIT_MILLIS + 1;

  end(A);

  expect(results).toEqual({ [C]: false });
});

test("a start whose turn has already come does not wait", () => {
  waiting.add(B, { ahead: [A], slots: 2 }, (isDue) => Object.assign(results, { [B]: isDue }));

  expect(results).toEqual({ [B]: true });
});

test("a repeated start replaces the one that is waiting", () => {
  waiting.add(C, { ahead: [A], slots: 1 }, (isDue) => Object.assign(results, { again: isDue }));
  expect(results).toEqual({ [C]: false });

  end(A);
  expect(results).toEqual({ [C]: false, again: true });
});
