import { describe, expect, test } from "bun:test";
import { join } from "node:path";

/**
 * The known pitfalls of Raft, each with the tests that describe and detect it. P51 and half of P5
 * concern leader leases, which nl does not use. The simulator's checkers also watch for P1, P6–P10,
 * P24–P27, P36, P43, P44 and P49 in every run, as `tests/mutants` verifies.
 */
type TestReference = { readonly file: string; readonly title: string };

const LAST = 52;
const LEFT_OUT: readonly string[] = ["P51"];

const at = (file: string, title: string): TestReference => ({ file, title });

const PITFALLS: Readonly<Record<string, readonly TestReference[]>> = {
  P1: [
    at(
      "engine/raft/replication.test.ts",
      "commits an entry of an earlier term only together with one of its own (Figure 8, P1)",
    ),
  ],
  P2: [
    at(
      "engine/raft/election.test.ts",
      "restarted together, the nodes elect a leader that can commit (P2)",
    ),
  ],
  P3: [
    at(
      "engine/raft/read-index.test.ts",
      "wait until an entry of the leader's own term is committed (P3)",
    ),
  ],
  P4: [
    at(
      "engine/raft/read-index.test.ts",
      "are not confirmed by answers to an earlier round, nor of an earlier term (P4)",
    ),
  ],
  P5: [
    at("engine/raft/election.test.ts", "a leader that no quorum answers steps down (P5, P49)"),
    at(
      "engine/raft/read-index.test.ts",
      "on a partitioned leader are never confirmed, and eventually rejected (P5)",
    ),
  ],
  P6: [
    at(
      "engine/raft/replication.test.ts",
      "commits by heartbeat no further than what is known to match (P6)",
    ),
    at(
      "engine/raft/replication.test.ts",
      "sends by heartbeat no commit index above what the member has (P6)",
    ),
  ],
  P7: [
    at(
      "engine/raft/replication.test.ts",
      "commits no further than what this message has shown (P7)",
    ),
  ],
  P8: [
    at(
      "engine/raft/replication.test.ts",
      "acknowledges what this message has shown, not its own last entry (P8)",
    ),
  ],
  P9: [
    at(
      "engine/raft/replication.test.ts",
      "truncates only where the logs differ: a late duplicate takes nothing away (P9)",
    ),
  ],
  P10: [
    at(
      "engine/raft/replication.test.ts",
      "keeps `match` where it was when acknowledgements come out of order (P10)",
    ),
  ],
  P11: [
    at(
      "engine/raft/membership.test.ts",
      "what a member acknowledged before it was removed does not count for it later (P11)",
    ),
  ],
  P12: [
    at(
      "engine/raft/durability.test.ts",
      "a job with entries carries the current commit index (P12)",
    ),
    at(
      "engine/raft/membership.test.ts",
      "a restarted node recovers its configuration from its log alone (P12)",
    ),
    at(
      "engine/storage/sqlite-log.test.ts",
      "a commit index is as durable as the entries it came with (P12)",
    ),
  ],
  P13: [
    at(
      "engine/raft/membership.test.ts",
      "one change at a time, and none while entries of earlier terms are uncommitted (P13)",
    ),
    at(
      "engine/raft/membership.test.ts",
      "a new leader changes nothing before what it found in its log is committed (P13)",
    ),
  ],
  P14: [
    at(
      "engine/raft/membership.test.ts",
      "a leader that removed itself informs the others, then steps down (P14)",
    ),
    at(
      "engine/raft/membership.test.ts",
      "a leader that is no longer a member does not count towards a quorum (P14)",
    ),
  ],
  P15: [
    at("engine/raft/membership.test.ts", "any later leader leaves a joint configuration (P15)"),
  ],
  P16: [
    at(
      "engine/raft/election.test.ts",
      "a follower that hears its leader ignores elections (thesis §4.2.3, P16)",
    ),
    at(
      "engine/raft/election.test.ts",
      "a node that was cut off does not raise the term of the others (P16, P19)",
    ),
    at(
      "engine/raft/membership.test.ts",
      "a removed node cannot depose the leader with a reply of a newer term (P16)",
    ),
    at(
      "engine/replica/membership.test.ts",
      "a node that learns of its removal halts with a reason and stops campaigning (P16)",
    ),
  ],
  P17: [
    at(
      "engine/raft/election.test.ts",
      "votes by the candidate's configuration, even if unaware that it is a voter (P17)",
    ),
  ],
  P18: [
    at("engine/raft/membership.test.ts", "refuses to promote a learner that is far behind (P18)"),
    at("engine/replica/membership.test.ts", "of a learner that is far behind is refused (P18)"),
  ],
  P19: [
    at(
      "engine/raft/election.test.ts",
      "a node that was cut off does not raise the term of the others (P16, P19)",
    ),
    at("engine/raft/election.test.ts", "sends a stale leader the current term (P19)"),
  ],
  P20: [
    at(
      "engine/raft/election.test.ts",
      "a pre-vote changes neither term nor vote on either side (P20)",
    ),
  ],
  P21: [
    at(
      "engine/raft/election.test.ts",
      "answers a vote request from its own leader, which has stepped down (P21)",
    ),
  ],
  P22: [
    at(
      "engine/raft/transfer.test.ts",
      "waits for a target that is behind, and refuses proposals meanwhile (P22, P23)",
    ),
    at(
      "engine/raft/transfer.test.ts",
      "ends after one election timeout, and the leader goes on (P22)",
    ),
    at("engine/raft/transfer.test.ts", "whose last message is lost times out (P22)"),
    at("engine/raft/transfer.test.ts", "leaves nothing behind when another node wins (P22)"),
  ],
  P23: [
    at(
      "engine/raft/transfer.test.ts",
      "waits for a target that is behind, and refuses proposals meanwhile (P22, P23)",
    ),
  ],
  P24: [
    at("engine/raft/election.test.ts", "keeps its vote when it steps down within a term (P24)"),
  ],
  P25: [
    at(
      "engine/raft/totality.test.ts",
      "no message, however wrong, breaks a node or turns its term back (contract 2, P25)",
    ),
  ],
  P26: [
    at(
      "engine/replica/one-path.test.ts",
      "heartbeats never bypass the core: it emits every message that is sent (P26)",
    ),
  ],
  P27: [
    at(
      "engine/raft/durability.test.ts",
      "a vote is sent only once it is on disk (P27, contract 5)",
    ),
    at(
      "engine/raft/durability.test.ts",
      "an acknowledgement is sent only once its entries are on disk (P27)",
    ),
  ],
  P28: [
    at(
      "engine/raft/durability.test.ts",
      "a storage error is final: no more messages are sent (P28, contract 13)",
    ),
  ],
  P29: [
    at(
      "engine/storage/crash-image.test.ts",
      "an unfinished write is atomic whichever of its sectors reached the disk (P29)",
    ),
  ],
  P30: [
    at(
      "engine/storage/crash-image.test.ts",
      "an unfinished write, cut at any byte, loses only that write and is not damage (P30)",
    ),
    at(
      "engine/storage/crash-image.test.ts",
      "a corrupt byte before the last write is damage, even if the mark is far behind (P30)",
    ),
  ],
  P31: [
    at("engine/raft/election.test.ts", "does not forget its vote in a crash (P31)"),
    at(
      "engine/storage/sqlite-log.test.ts",
      "records a vote before the vote is reported done (P31)",
    ),
    at("tests/contracts/transport.ts", "P31, P50: refuses a peer that shows"),
  ],
  P32: [
    at(
      "engine/raft/snapshot.test.ts",
      "replace the whole log: one job, and the state machine only after it (P32, P33)",
    ),
    at(
      "engine/raft/snapshot.test.ts",
      "hold back what follows until the state machine was swapped (P32, contract 9)",
    ),
  ],
  P33: [
    at(
      "engine/raft/snapshot.test.ts",
      "replace the whole log: one job, and the state machine only after it (P32, P33)",
    ),
    at(
      "engine/raft/snapshot.test.ts",
      "of what the log already holds only move the commit index (P33, contract 12)",
    ),
  ],
  P34: [
    at("engine/raft/snapshot.test.ts", "are not resent while one is in flight (P34)"),
    at(
      "tests/scenarios/own/snapshots.ts",
      "any snapshot will do that lets replication go on, even an older one than was sent (P34)",
    ),
  ],
  P35: [
    at(
      "engine/raft/snapshot.test.ts",
      "in flight retain the log that their receiver will need (P35)",
    ),
    at(
      "engine/raft/snapshot.test.ts",
      "retain the log for a live member that has not caught up (P35)",
    ),
    at(
      "engine/raft/snapshot.test.ts",
      "right after an election retain the log for members of unknown progress (P35)",
    ),
  ],
  P36: [
    at(
      "engine/replica/snapshots/snapshots.test.ts",
      "lets a restarted node load the snapshot and apply the rest (P36)",
    ),
    at("engine/state/apply.test.ts", "entries are applied once, in order (P36)"),
  ],
  P37: [
    at(
      "engine/state/apply.test.ts",
      "S14: the same entries give the same hash on every node (P37)",
    ),
    at("tests/tidy.test.ts", "pure directories know no clock, no chance and no world (P37)"),
    at(
      "tests/cluster/differing-state.test.ts",
      "a node whose state is not that of the others stops and says so; they go on (P37)",
    ),
  ],
  P38: [
    at(
      "engine/raft/replication.test.ts",
      "learns which of its own proposals were overwritten, only when that is certain (P38)",
    ),
  ],
  P39: [
    at(
      "engine/raft/replication.test.ts",
      "moves `next` back once per rejection, never below the match index (P39, P42)",
    ),
  ],
  P40: [
    at(
      "engine/raft/replication.test.ts",
      "sends no more than the window allows, and goes on when a heartbeat is answered (P40, P41)",
    ),
  ],
  P41: [
    at(
      "engine/raft/replication.test.ts",
      "sends no more than the window allows, and goes on when a heartbeat is answered (P40, P41)",
    ),
  ],
  P42: [
    at(
      "engine/raft/replication.test.ts",
      "moves `next` back once per rejection, never below the match index (P39, P42)",
    ),
  ],
  P43: [
    at(
      "engine/raft/log.test.ts",
      "does not count a truncated and rewritten entry as durable (P43)",
    ),
    at(
      "engine/raft/log.test.ts",
      "is not made durable by an older job, even if the same entry returned (P43)",
    ),
    at(
      "engine/raft/log.test.ts",
      "lowers its durable index at truncation, before a job completes (P43, contract 10)",
    ),
  ],
  P44: [
    at(
      "engine/raft/durability.test.ts",
      "appends are sent in parallel with the leader's write; its match index waits (P44)",
    ),
    at(
      "engine/raft/durability.test.ts",
      "a single node commits nothing before it is durable (P44)",
    ),
  ],
  P45: [
    at(
      "engine/transport/message-codec.test.ts",
      "rejects integers above 2^53-1 instead of rounding them (P45)",
    ),
  ],
  P46: [
    at("engine/replica/stalls.test.ts", "a follower after %d ms ticks once (P46)"),
    at(
      "engine/replica/stalls.test.ts",
      "a leader keeps leading after a pause below the election timeout (P46)",
    ),
  ],
  P47: [
    at("engine/raft/quorum.test.ts", "agrees with the plain definition on any configuration (P47)"),
  ],
  P48: [
    at("engine/raft/quorum.test.ts", "more than half must agree, in clusters of one to nine (P48)"),
  ],
  P49: [
    at("engine/raft/election.test.ts", "a leader that no quorum answers steps down (P5, P49)"),
    at(
      "engine/raft/election.test.ts",
      "a leader that hears the others but is not heard is replaced (P49)",
    ),
  ],
  P50: [
    at(
      "engine/storage/sqlite-log.test.ts",
      "of another cluster is rejected, even with the same node name (P50)",
    ),
    at("tests/contracts/transport.ts", "P31, P50: refuses a peer that shows"),
  ],
  P52: [
    at("engine/raft/durability.test.ts", "jobs are reported in order, or the node stops (P52)"),
    at("engine/storage/sqlite-log.test.ts", "rejects out-of-order jobs as a bug (P52)"),
  ],
};

const root = join(import.meta.dir, "..");

describe("the pitfalls", () => {
  test("are all in the map", () => {
    const all = Array.from({ length: LAST }, (_, i) => `P${i + 1}`);

    expect(Object.keys(PITFALLS)).toEqual(all.filter((name) => !LEFT_OUT.includes(name)));
  });

  for (const [name, places] of Object.entries(PITFALLS)) {
    test(`${name} has its tests, which name it`, async () => {
      expect(places.length).toBeGreaterThan(0);
      for (const { file, title } of places) {
        const source = await Bun.file(join(root, file)).text();
        const isThere = source.includes(`"${title}"`) || source.includes(`\`${title} `);
        expect({ file, title, isThere }).toEqual({ file, title, isThere: true });
        expect(title).toMatch(new RegExp(`\\b${name}\\b`));
      }
    });
  }
});
