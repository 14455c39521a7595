import { expect, test } from "bun:test";
import { NOBODY, type NodeId, type PeerId } from "../model/ids.ts";
import { FakeWorld } from "../replica/testing/fake-world.ts";
import type { AbsenceStore } from "../storage/small-files/recovery-files.ts";
import { Succession } from "./succession.ts";

const [SELF, OTHER] = [1 as PeerId, 2 as PeerId];
const N3 = { peerId: 3 as PeerId, nodeId: "n3" as NodeId, storeId: "former", address: "two:7171" };

/** One server and its disk. It has led for a minute, and n3 has just stopped. */
function machine({ isOnlyVoter = false } = {}) {
  const world = new FakeWorld();
  const { clock, timers } = world;
  const seen = { yields: 0, touches: 0, isPeerUnreachable: false, recoveredAt: 0 };
  let file: ReturnType<AbsenceStore["read"]> = null;
  const store: AbsenceStore = {
    read: () => file,
    write(absences) {
      file = { ...absences, presentAtMillis: clock.now() };
    },
    touch() {
      seen.touches += 1;
      file = file && { ...file, presentAtMillis: clock.now() };
    },
  };
  const create = () =>
    new Succession({
      self: SELF,
      electionMillis: 1_000,
      store,
      clock,
      timers,
      isOnlyVoter: () => isOnlyVoter,
      isPeerUnreachable: () => seen.isPeerUnreachable,
      onYield: () => void seen.yields++,
    });
  let server = create();
  const steps: Readonly<Record<string, () => void>> = {
    crash: () => server.stop(),
    start: () => {
      server = create();
    },
    lead: () => server.onLeader(SELF),
    follow: () => server.onLeader(OTHER),
    "lose-leader": () => server.onLeader(NOBODY),
    "lose-file": () => {
      file = null;
    },
    "reach-all": () => {
      seen.isPeerUnreachable = false;
    },
    "lose-member": () => {
      seen.isPeerUnreachable = true;
    },
    "jump-clock": () => world.jumpWall(3_600_000),
    recover: () => {
      seen.recoveredAt = clock.monotonicMillis();
    },
    reach: () =>
      server.onSuccessor({ ...N3, ageMillis: clock.monotonicMillis() - seen.recoveredAt }),
  };
  /** A number is that many seconds. */
  const live = (history: string): number => {
    for (const word of history.split(" ")) {
      (steps[word] ?? (() => world.advance(Number(word) * 1_000)))();
    }
    return seen.yields;
  };
  live("lead 60");
  const idleTouches = seen.touches;
  seen.isPeerUnreachable = true;
  return { live, idleTouches, hasSuccessor: () => server.hasSuccessor };
}

test.each([
  "crash 60 recover 60 start reach 5",
  "crash 60 recover 60 start reach lead",
  "crash 60 recover 60 start lead 600 reach",
  "crash 60 recover 60 start 60 crash 60 start reach 5",
  "crash 60 recover 60 start lead 600 crash 5 start reach 5",
  "crash 60 recover 60 start follow 60 reach 2 lose-leader 5",
  "reach-all 60 crash 60 recover 60 lose-member start lead 600 reach",
  "lose-leader 60 recover 60 crash start reach 5 reach 5",
])("a server that was absent at the recovery yields once: %s", (history) => {
  expect(machine().live(history)).toBe(1);
});

test.each([
  "60 recover 60 reach 60",
  "60 recover 60 reach crash 5 start reach lead 60",
  "60 recover 60 crash 5 start reach lead 60",
  "60 recover 60 crash 5 start lead 60 crash 5 start lead reach 60",
  "60.5 recover 0.1 crash 5 start reach lead 60",
  "crash 60 start lead 60 recover 60 crash 5 start reach lead 60",
  "60 recover 60 reach crash jump-clock start reach lead 60",
  "lose-leader 60 recover 60 reach 60 lead reach 60",
  "crash 60 recover 60 start reach 2 follow 60 crash 5 start reach lead 60",
  "crash lose-file 60 recover 60 start reach lead 60",
  // These recover a copy of the member's directory, while the member runs.
  "reach-all 60 recover 60 crash 5 start lead 60 lose-member 60 reach 60 crash 5 start reach lead",
  "reach-all 60 recover 60 crash 5 start lead 60 crash 5 lose-member start reach lead 60",
])("a server of a cluster that may never have been lost continues: %s", (history) => {
  expect(machine().live(history)).toBe(0);
});

test("the only voter yields at once, and any other server first waits for a leader", () => {
  const history = "crash 60 recover 60 start reach";
  const oneOfSeveral = machine();

  expect(machine({ isOnlyVoter: true }).live(history)).toBe(1);
  expect(oneOfSeveral.live(`${history} 2`)).toBe(0);
  expect(oneOfSeveral.hasSuccessor()).toBe(true);
});

test("a cluster with all its servers does not write to the disk for this", () => {
  expect(machine().idleTouches).toBe(0);
});
