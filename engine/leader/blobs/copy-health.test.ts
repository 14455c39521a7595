import { describe, expect, test } from "bun:test";
import { type Holder, OBJECT_STORE, packBlob, uploadBlob } from "../../model/blobs/blob-id.ts";
import { type BlobOrders, type BlobReport, noChanges } from "../../model/blobs/blob-sync.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { Index, NodeId, Term } from "../../model/ids.ts";
import { attemptId } from "../../model/ids.ts";
import { HOST_LABEL } from "../../model/jobs/constraints.ts";
import { FakeCluster } from "../../replica/testing/fake-cluster.ts";
import { LEADER_SCHEDULE_CALLS } from "../../schedules/leader-plugin.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import { EVACUATION } from "../../state/blobs/evacuation.ts";
import { UNUSED_OBJECT_STORE } from "../../state/blobs/object-store.ts";
import type { CommandBody } from "../../state/command.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { AT_DESK, personalJoinCommands } from "../../state/testing/personal-worker.ts";
import { blobId, MIB, StoredData } from "../../state/testing/stored-data.ts";
import { workerInfo } from "../../state/testing/temporary-worker.ts";
import { job, node, nodeInfo, specWith } from "../../state/testing/test-cluster.ts";
import { Leadership } from "../leadership.ts";
import { LEADER_DEFAULTS } from "../settings.ts";
import { ManageBlobs } from "./manage-blobs.ts";
import { replaceableCopies } from "./suspect-copies.ts";

const UPLOAD = { id: uploadBlob("a".repeat(64)), sizeBytes: 1 };
const { id } = UPLOAD;
const [n1, n2, n3] = [node(1), node(2), node(3)];

const IDLE: Omit<BlobReport, "changes"> = {
  checks: [],
  failed: [],
  suspects: [],
  unreadable: [],
  damaged: [],
  wantsCopies: true,
  audit: "",
  seenIndex: 0 as Index,
  excessBytes: 0,
  isDiskLow: false,
};

/**
 * Three servers, each on the machine that a letter names, and one blob with these holders. No holder
 * reports unless the test does.
 */
function startLeader(holders: readonly Holder[], machines = "aaa") {
  const cluster = new FakeCluster(3);
  cluster.start();
  const { replica, nodeId } = cluster.leader();
  const { clock, timers, random } = cluster.world;
  const wait = (millis: number): void => cluster.world.advance(millis);
  const run = (body: CommandBody): void => {
    replica.propose({ principal: "user/alice", body }, () => {});
    wait(20);
  };
  for (const number of [1, 2, 3]) {
    const rpcAddress = `${machines[number - 1]}:${number}`;
    const info = nodeInfo(number, { rpcAddress });
    run({ kind: "register-node", node: info });
  }
  if (holders.includes(OBJECT_STORE)) {
    run({ kind: "set-object-store", state: { ...UNUSED_OBJECT_STORE, location: "s3://b/c" } });
  }
  for (const holder of holders) {
    run({ kind: "record-blobs", ...noChanges(holder), uploads: [UPLOAD] });
  }
  const leadership = new Leadership(
    1 as Term,
    {
      nodeId,
      replica,
      clock,
      timers,
      random,
      settings: LEADER_DEFAULTS,
      version: "test",
      logger: { log: () => {} },
      notifier: { send: () => {} },
      leaderLink: { greet: () => {} },
      results: { read: () => {}, readBlob: () => {} },
      isDiskLow: () => false,
    },
    LEADER_SCHEDULE_CALLS,
  );
  const [suspects, lowOnDisk] = [new Set<NodeId>(), new Set<NodeId>()];
  const health = { suspects: () => suspects, lowOnDisk: () => lowOnDisk };
  const blobs = new ManageBlobs(leadership, health);
  replica.listen({ onFacts: (facts) => blobs.onFacts(facts) });
  blobs.start();
  const sync = (holder: Holder, report: Partial<BlobReport> = {}): BlobOrders | undefined => {
    const responses: BlobOrders[] = [];
    blobs.sync({ ...IDLE, changes: noChanges(holder), ...report }, (orders) => {
      if (orders.ok) responses.push(orders.value);
    });
    wait(100);
    return responses[0];
  };
  return {
    run,
    wait,
    sync,
    /** Sends a report, and does not wait for the response. */
    send: (report: Pick<BlobReport, "changes" | "ticket">) =>
      blobs.sync({ ...IDLE, ...report }, () => {}),
    suspects,
    lowOnDisk,
    drain: () => run({ kind: "drain-node", nodeId: n1, deadlineMillis: 1_000, message: "" }),
    holders: () => replica.view.records(BLOB).get(id)?.holders,
    /** What the finished drain of n1 leaves there; undefined while it is in progress. */
    uncopied: () => replica.view.records(EVACUATION).get(n1)?.remaining,
  };
}

test("a restarted node keeps a copy that its earlier report is about to record", () => {
  const { send, sync, holders } = startLeader([n1, n2]);

  send({ changes: { ...noChanges(n3), added: [id] } });
  const orders = sync(n3, { checks: [UPLOAD], isDiskLow: true });

  expect(holders()).toEqual([n1, n2, n3]);
  expect(orders?.remove).toEqual([]);
});

describe("a delayed report", () => {
  const added = { ...noChanges(n3), added: [id] };

  test("does not record a copy that the restarted node was ordered to remove", () => {
    const { sync, holders } = startLeader([n1, n2]);
    const before = sync(n3, { ticket: "" })?.ticket;
    const after = sync(n3, { ticket: "" })?.ticket;
    const orders = sync(n3, { ticket: after, checks: [UPLOAD], isDiskLow: true });

    sync(n3, { ticket: before, changes: added });

    expect(orders?.remove).toEqual([id]);
    expect(holders()).toEqual([n1, n2]);
    expect(sync(n3, { ticket: orders?.ticket })?.isRejected).toBe(false);
  });

  test("that was admitted makes the node's next report fail, because its orders are lost", () => {
    const { send, sync } = startLeader([n1, n2]);
    const ticket = sync(n3, { ticket: "" })?.ticket;

    send({ ticket, changes: added });

    expect(sync(n3, { ticket })?.isRejected).toBe(true);
  });
});

describe("a report of a bad copy", () => {
  test.each<Holder>([n2, OBJECT_STORE])(
    "makes %s verify it once, and changes no record",
    (holder) => {
      const { sync, holders } = startLeader([n1, holder]);

      sync(n3, { suspects: [{ id, holder }] });

      expect([sync(n1), sync(holder), sync(holder)].map((orders) => orders?.verify)).toEqual([
        [],
        [id],
        [],
      ]);
      expect(holders()).toEqual([n1, holder]);
    },
  );

  test("is ignored if that node is no holder", () => {
    const { sync } = startLeader([n1, n2]);

    sync(n1, { suspects: [{ id, holder: n3 }] });

    expect(sync(n3)?.verify).toEqual([]);
  });
});

describe("a partly readable copy", () => {
  test("is removed and replaced if another holder responds", () => {
    const { sync, holders } = startLeader([n1, n2]);

    const orders = sync(n1, { damaged: [id], wantsCopies: false });

    expect([holders(), orders?.remove]).toEqual([[n2], [id]]);
    expect(sync(n3)?.copies).toMatchObject([{ id }]);
  });

  test("stays if it is the last", () => {
    const { sync, holders } = startLeader([n1]);

    const orders = sync(n1, { damaged: [id] });

    expect([holders(), orders?.remove]).toEqual([[n1], []]);
  });

  test.each([
    ["is given up for a job that needs it computed again", false, [blobId(1)]],
    ["stays if its job may not run again", true, []],
  ])("%s", (_title, once, expected) => {
    const cluster = new StoredData();
    cluster.store(1, MIB, { spec: { once } });
    const report = { ...IDLE, changes: noChanges(n1), damaged: [blobId(1)] };
    const unneeded = replaceableCopies(cluster.state, report, new Set());
    cluster.consume("alice", 2, [1]);

    expect(unneeded).toEqual([]);
    expect(replaceableCopies(cluster.state, report, new Set())).toEqual(expected);
  });
});

describe("an unreadable copy", () => {
  test("is replaced if another holder responds", () => {
    const { sync, holders } = startLeader([n1, n2]);

    const orders = sync(n1, { unreadable: [id], wantsCopies: false });

    expect([holders(), orders?.remove]).toEqual([[n2], []]);
    expect(sync(n3)?.copies).toMatchObject([{ id }]);
  });

  test("stays recorded if it may be the last", () => {
    const { sync, holders, suspects } = startLeader([n1, n2]);
    suspects.add(n2);

    sync(n1, { unreadable: [id] });

    expect(holders()).toEqual([n1, n2]);
  });
});

test("an unrecorded copy is recorded, not removed, while every holder is down", () => {
  const { run, sync, holders } = startLeader([n2]);
  run({ kind: "mark-node", nodeId: n2, liveness: "lost" });

  const orders = sync(n1, { checks: [UPLOAD], isDiskLow: true });

  expect([holders(), orders?.remove]).toEqual([[n2, n1], []]);
});

describe("a drain", () => {
  test("completes when the other holder has responded since it began", () => {
    const { sync, drain, wait, uncopied } = startLeader([n1, n2]);
    sync(n2);

    drain();
    wait(5_000);
    expect(uncopied()).toBeUndefined();

    sync(n2);
    expect(uncopied()).toBe("");
  });

  test.each<Holder>([n2, OBJECT_STORE])("makes another copy first if %s stays silent", (silent) => {
    const { sync, drain, wait, uncopied } = startLeader([n1, silent]);

    drain();
    wait(12_000);
    expect(sync(n3)?.copies).toMatchObject([{ id }]);
    expect(uncopied()).toBeUndefined();

    sync(n3, { changes: { ...noChanges(n3), added: [id] } });
    expect(uncopied()).toBe("");
  });

  test("completes and names the data if no node can take it", () => {
    const { drain, wait, uncopied, suspects, lowOnDisk } = startLeader([n1, n2]);
    suspects.add(n2);
    lowOnDisk.add(n3);

    drain();
    wait(1_000);

    expect(uncopied()).toBe("1 upload");
  });

  test("does not name data that another drained node has too", () => {
    const { run, sync, drain, uncopied, lowOnDisk } = startLeader([n1, n2]);
    lowOnDisk.add(n3);
    run({ kind: "drain-node", nodeId: n2, deadlineMillis: 1_000, message: "" });

    drain();
    sync(n2);

    expect(uncopied()).toBe("");
  });

  test("stops naming data that has been copied since", () => {
    const { sync, drain, wait, uncopied, lowOnDisk } = startLeader([n1]);
    lowOnDisk.add(n2).add(n3);
    drain();
    wait(1_000);
    expect(uncopied()).toBe("1 upload");

    sync(n3, { changes: { ...noChanges(n3), added: [id] } });
    wait(2_000);

    expect(uncopied()).toBe("");
  });

  test("waits for its own node while that is silent, but not for ever", () => {
    const { sync, drain, wait, uncopied, suspects } = startLeader([n1]);
    drain();
    suspects.add(n1);
    const failCopies = (times: number, pauseMillis: number): void => {
      for (let count = 0; count < times; count++) {
        const failed = sync(n2)?.copies.map((copy) => copy.id) ?? [];
        sync(n2, { failed, wantsCopies: false });
        wait(pauseMillis);
      }
    };

    failCopies(8, 10_000);
    const afterShortOutage = uncopied();
    failCopies(20, 60_000);

    expect([afterShortOutage, uncopied()]).toEqual([undefined, "1 upload"]);
  });

  test("does not give up on failures that a node reports without an order", () => {
    const { sync, drain, uncopied } = startLeader([n1]);
    drain();

    for (let count = 0; count < 10; count++) sync(n2, { failed: [id], wantsCopies: false });

    expect(uncopied()).toBeUndefined();
    expect(sync(n3)?.copies).toMatchObject([{ id }]);
  });

  test("does not spare a later leave from waiting for the other holder", () => {
    const { run, sync, drain, wait, uncopied } = startLeader([n1, n2]);
    drain();
    sync(n2);

    run({ kind: "leave-node", nodeId: n1, deadlineMillis: 1_000 });
    wait(5_000);
    expect(uncopied()).toBeUndefined();

    sync(n2);
    expect(uncopied()).toBe("");
  });
});

test("a server makes one large copy at a time, and gets small ones meanwhile", () => {
  const { run, sync } = startLeader([]);
  const large = (digit: string) => ({ id: uploadBlob(digit.repeat(64)), sizeBytes: 100 * MIB });
  const [first, second] = [large("b"), large("c")];
  const ordered = (...report: Parameters<typeof sync>) =>
    sync(...report)?.copies.map(({ id }) => id);
  run({ kind: "record-blobs", ...noChanges(n1), uploads: [first, second] });

  expect(ordered(n2)).toEqual([first.id]);
  run({ kind: "record-blobs", ...noChanges(n1), uploads: [UPLOAD] });
  expect(ordered(n2, { largeCopy: first.id })).toEqual([id]);
  expect(ordered(n3)).toEqual([second.id]);
});

test("a slow personal worker fills no order, and is not read once a server has its data", () => {
  const { run, sync } = startLeader([]);
  const labels = { [HOST_LABEL]: AT_DESK.machine, "nl.account/user/alice": "" };
  const worker = workerInfo("w1", "store", { featureLevel: FEATURE_LEVEL, labels });
  const { nodeId } = worker;
  const slow = { id: packBlob("b".repeat(64)), sizeBytes: MIB, content: "files" } as const;
  const sources = (...report: Parameters<typeof sync>) =>
    sync(...report)?.copies.flatMap((copy) => copy.sources.map((source) => source.nodeId));
  for (const command of personalJoinCommands(worker.storeId)) run(command);
  run({ kind: "register-node", node: worker });
  run({ kind: "submit-jobs", jobs: [{ jobId: job(1), spec: encodeSpec(specWith(AT_DESK)) }] });
  run({
    kind: "assign-attempts",
    assignments: [{ jobId: job(1), number: 1, nodeId, cause: "first" }],
  });
  const sealed = [{ attemptId: attemptId(job(1), 1), blobs: [slow] }];
  run({ kind: "record-blobs", ...noChanges(nodeId), sealed });

  expect(sources(n2)).toEqual([nodeId]);
  run({ kind: "record-blobs", ...noChanges(n1), uploads: [UPLOAD] });
  expect(sources(n2, { busySources: [nodeId] })).toEqual([n1]);
  expect(sources(n3)).toEqual([]);
  sync(n2, { changes: { ...noChanges(n2), added: [slow.id, id] } });
  expect(sources(n3)).toEqual([n2]);
});

describe("with servers on two machines", () => {
  test("the second copy leaves the machine of the first", () => {
    const { sync, wait } = startLeader([n1], "aab");
    wait(10);

    expect(sync(n2)?.copies).toEqual([]);
    expect(sync(n3)?.copies).toMatchObject([{ id }]);
  });

  test.each(["suspects", "lowOnDisk"] as const)("it stays while the other is in %s", (problem) => {
    const leader = startLeader([n1], "aab");
    leader[problem].add(n3);
    leader.wait(10);

    expect(leader.sync(n2)?.copies).toMatchObject([{ id }]);
  });

  test("an upload with both copies on one machine gets a third, even in a full store", () => {
    const { sync, wait } = startLeader([n1, n2], "aab");
    wait(10);

    const space = { usedBytes: MIB, spareBytes: 0, lackingDiskBytes: 0 };
    expect(sync(n3, { space })?.copies).toMatchObject([{ id }]);
  });

  test("only a copy that shares its machine is redundant", () => {
    const { run, holders } = startLeader([n1, n2, n3], "aab");
    const nothing = { copied: [], trimmed: [], heldBack: [], heldCount: 1, replicatedCount: 1 };

    for (const nodeId of [n3, n1]) run({ kind: "trim-blobs", nodeId, redundant: [id], ...nothing });

    expect(holders()).toEqual([n2, n3]);
  });
});
