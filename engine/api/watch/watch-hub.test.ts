import { describe, expect, test } from "bun:test";
import type { WatchFrame, WatchSnapshot } from "../../../proto/gen/nl/v1/watch.ts";
import type { NlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { readerTurns } from "../pipeline/reader-turns.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { specOf } from "../testing/live-cluster.ts";
import type { SharedFrame } from "./frames.ts";
import type { WatchFilter } from "./pending-changes.ts";
import { parseRevision, type Revision } from "./revision.ts";
import { WatchHub, type WatchSession } from "./watch-hub.ts";

const ALL: WatchFilter = {
  jobs: true,
  nodes: true,
  events: false,
  jobId: null,
  wholeArrays: false,
  array: null,
};

class Reader {
  readonly frames: SharedFrame[] = [];
  ended: NlError | null = null;
  isSlow = false;
  session: WatchSession | null = null;

  send(frame: SharedFrame): boolean {
    this.frames.push(frame);
    return !this.isSlow;
  }

  end(error: NlError): void {
    this.ended = error;
  }

  kinds(): readonly string[] {
    return this.messages().map(({ kind }) => kind?.$case ?? "");
  }

  messages(): readonly WatchFrame[] {
    return this.frames.map(({ message }) => message);
  }

  /** Ids of rows in deltas, as they came. */
  deltaJobs(): readonly string[] {
    return this.messages().flatMap(({ kind }) =>
      kind?.$case === "delta" ? kind.value.jobs.map((job) => job.id) : [],
    );
  }

  snapshot(): WatchSnapshot {
    const kind = this.messages().find((message) => message.kind?.$case === "snapshot")?.kind;
    if (kind?.$case !== "snapshot") throw new Error("no snapshot yet");
    return kind.value;
  }

  revision(): Revision {
    const text = this.messages().findLast(({ revision }) => revision !== "")?.revision ?? "";
    const revision = parseRevision(text);
    if (revision === null) throw new Error("no revision yet");
    return revision;
  }
}

const CALLER = new FakeNode().caller;

function start(): { readonly node: FakeNode; readonly hub: WatchHub } {
  const node = new FakeNode();
  const hub = new WatchHub(node.context);
  node.context.replica.listen({ onFacts: (facts, view) => hub.onFacts(facts, view) });
  return { node, hub };
}

function watch(
  hub: WatchHub,
  options: {
    readonly filter?: WatchFilter;
    readonly since?: Revision;
    readonly isSlow?: boolean;
    readonly wantsStatus?: boolean;
  } = {},
): Reader {
  const reader = new Reader();
  reader.isSlow = options.isSlow ?? false;
  const { filter = ALL, wantsStatus = false, since = null } = options;
  const begun = hub.subscribe(
    { caller: CALLER, filter, wantsStatus, finishedLimit: 0, since },
    reader,
  );
  if (!begun.ok) throw new Error(begun.error.message);
  reader.session = begun.value;
  return reader;
}

const id = (n: number): JobId => `job${String(n).padStart(9, "0")}`.replace("o", "0") as JobId;

describe("on a small server", () => {
  /** Four readers have taken their hello, and then stalled in their snapshots. */
  function busy() {
    const node = new FakeNode();
    const hub = new WatchHub({ ...node.context, readers: readerTurns(0) });
    node.context.replica.listen({ onFacts: (facts, view) => hub.onFacts(facts, view) });
    node.submit(id(1));
    const stalled = Array.from({ length: 4 }, () => watch(hub, { isSlow: true }));
    for (const reader of stalled) reader.session?.drained();
    return { node, hub, stalled };
  }

  test.each(["drained", "close"] as const)("a snapshot waits until another is %s", (step) => {
    const { node, hub, stalled } = busy();
    const next = watch(hub, { isSlow: true });
    next.session?.drained();
    const last = watch(hub);
    node.submit(id(2));
    expect(next.kinds()).toEqual(["hello"]);

    stalled[0]?.session?.[step]();
    node.cluster.world.advance(1);

    expect(next.snapshot().jobs.map((job) => job.id)).toEqual([id(1), id(2)]);
    expect(last.kinds()).toEqual(["hello"]);
  });

  test("stalled readers lose their turns, and the reader of one job needs none", () => {
    const { node, hub } = busy();
    const [ofAll, ofOne] = [watch(hub), watch(hub, { filter: { ...ALL, jobId: id(1) } })];
    expect([ofAll, ofOne].map((reader) => reader.kinds().includes("snapshot"))).toEqual([
      false,
      true,
    ]);

    node.cluster.world.advance(12_000);

    expect(ofAll.snapshot().done).toBe(true);
  });
});

describe("a watch", () => {
  test("sends a hello and everything in one snapshot", () => {
    const { node, hub } = start();
    node.submit(id(1), id(2));

    const reader = watch(hub);

    expect(reader.kinds()).toEqual(["hello", "snapshot"]);
    const snapshot = reader.messages()[1]?.kind;
    if (snapshot?.$case !== "snapshot") throw new Error("a snapshot");
    expect(snapshot.value.jobs.map((job) => job.id).sort()).toEqual([id(1), id(2)]);
    expect(snapshot.value).toMatchObject({ done: true, totalJobs: 2 });
  });

  test("does not reveal a job's private values", () => {
    const { node, hub } = start();
    const secret = "a-password";
    const notify = [{ to: `https://chat.test/hooks/${secret}`, when: "any" as const, secret: "" }];
    const spec = { ...specOf("hold"), env: { TOKEN: secret }, stdin: secret, notify };
    node.apply({ kind: "submit-jobs", jobs: [{ jobId: id(1), spec: encodeSpec(spec) }] });

    const { jobs } = watch(hub).snapshot();

    expect(jobs.map((job) => job.id)).toEqual([id(1)]);
    expect(JSON.stringify(jobs)).not.toContain(secret);
  });

  test("splits a large snapshot into frames of 500 rows; only the last has the revision", () => {
    const { node, hub } = start();
    node.submit(...Array.from({ length: 1_100 }, (_, n) => id(n)));

    const reader = watch(hub);

    const frames = reader.messages().slice(1);
    expect(frames.map(({ kind }) => kind?.$case === "snapshot" && kind.value.done)).toEqual([
      false,
      false,
      true,
    ]);
    expect(frames.map(({ revision }) => revision !== "")).toEqual([false, false, true]);
  });

  test("of all jobs sends the changes of 100 ms in one frame, each row once", () => {
    const { node, hub } = start();
    const reader = watch(hub);

    node.submit(id(1));
    node.submit(id(2), id(3));
    const early = reader.deltaJobs();
    node.cluster.world.advance(100);

    expect(early).toEqual([]);
    expect(reader.deltaJobs()).toEqual([id(1), id(2), id(3)]);
    expect(reader.kinds().filter((kind) => kind === "delta")).toHaveLength(1);
  });

  test("encodes a frame once for all readers with the same filter", () => {
    const { node, hub } = start();
    const readers = [watch(hub), watch(hub), watch(hub)];

    node.submit(id(1));
    node.cluster.world.advance(100);

    const deltas = readers.map((reader) => reader.frames.at(-1));
    expect(new Set(deltas).size).toBe(1);
    expect(deltas[0]?.bytes).toBe(deltas[0]?.bytes as Buffer);
  });

  test("of one job sends its changes immediately, and no others", () => {
    const { node, hub } = start();
    node.submit(id(1));
    const filter = { ...ALL, nodes: false, jobId: id(1) };

    const reader = watch(hub, { filter });
    node.submit(id(2));
    cancel(node, id(1));

    expect(reader.deltaJobs()).toEqual([id(1)]);
    const last = reader.messages().at(-1)?.kind;
    expect(last).toMatchObject({ $case: "delta", value: { jobs: [{ state: "cancelled" }] } });
  });

  test("resumes after a revision with what it missed, without a snapshot", () => {
    const { node, hub } = start();
    const first = watch(hub);
    node.submit(id(1));
    node.cluster.world.advance(100);
    const since = first.revision();
    first.session?.close();
    node.submit(id(2));
    node.submit(id(3));

    const second = watch(hub, { since });

    expect(second.kinds()).toEqual(["hello", "delta"]);
    expect(second.deltaJobs()).toEqual([id(2), id(3)]);
  });

  test("with an evicted or future revision starts over with a resync", () => {
    const { hub } = start();

    const old = watch(hub, { since: { index: 0, ordinal: 0 } });
    const ahead = watch(hub, { since: { index: 99_999, ordinal: 0 } });

    expect(old.kinds()).toEqual(["hello", "resync", "snapshot"]);
    expect(ahead.kinds()).toEqual(["hello", "resync", "snapshot"]);
  });

  test("keeps what a slow reader missed, each row once, until it reads again", () => {
    const { node, hub } = start();
    const reader = watch(hub);
    reader.isSlow = true;
    for (const n of [1, 2]) {
      node.submit(id(n));
      node.cluster.world.advance(100);
    }
    cancel(node, id(2));
    node.cluster.world.advance(100);
    const seen = reader.deltaJobs();

    reader.isSlow = false;
    reader.session?.drained();

    expect(seen).toEqual([id(1)]);
    expect(reader.deltaJobs()).toEqual([id(1), id(2)]);
    const last = reader.messages().at(-1)?.kind;
    expect(last).toMatchObject({ $case: "delta", value: { jobs: [{ state: "cancelled" }] } });
  });

  test("resyncs a reader that is slow for 10 s, and disconnects it after 60 s", () => {
    const { node, hub } = start();
    const reader = watch(hub);
    reader.isSlow = true;
    node.cluster.world.advance(15_000);

    reader.session?.drained();
    const last = reader.kinds().at(-1);
    node.cluster.world.advance(70_000);

    expect(last).toBe("resync");
    expect(reader.ended).toMatchObject({ code: "overloaded" });
  });

  test("pings once a second, with the status for those who want it", () => {
    const { node, hub } = start();
    const plain = watch(hub);
    const curious = watch(hub, { wantsStatus: true });

    node.cluster.world.advance(3_050);

    expect(plain.kinds().filter((kind) => kind === "ping")).toHaveLength(3);
    expect(plain.kinds()).not.toContain("status");
    expect(curious.kinds().filter((kind) => kind === "status")).toHaveLength(4);
  });

  test("pings once a second, however often readers come and go", () => {
    const { node, hub } = start();
    for (let n = 0; n < 5; n++) {
      watch(hub).session?.close();
      node.cluster.world.advance(100);
    }
    const reader = watch(hub);

    node.cluster.world.advance(3_050);

    expect(reader.kinds().filter((kind) => kind === "ping")).toHaveLength(3);
  });

  test("is rejected beyond a thousand readers, until one of them leaves", () => {
    const { hub } = start();
    const readers = Array.from({ length: 1_000 }, () => watch(hub));
    const request = {
      caller: CALLER,
      filter: ALL,
      wantsStatus: false,
      finishedLimit: 0,
      since: null,
    };

    const rejected = hub.subscribe(request, new Reader());
    readers[0]?.session?.close();
    const taken = hub.subscribe(request, new Reader());

    expect(rejected).toMatchObject({ ok: false, error: { code: "overloaded" } });
    expect(taken.ok).toBe(true);
  });

  test("ends when the node stops, with a hint to use another node", () => {
    const { hub } = start();
    const reader = watch(hub);

    hub.stop();

    expect(reader.ended).toMatchObject({ code: "draining" });
  });

  test("has an array as one row, or the elements of one, the failed ones first", () => {
    const { node, hub } = start();
    const array = { count: 3, maxParallel: 0, items: [], only: [] };
    const spec = encodeSpec({ ...specOf("hold"), array });
    node.submit(id(1));
    const whole = watch(hub, { filter: { ...ALL, wholeArrays: true } });
    node.apply({ kind: "submit-jobs", jobs: [{ jobId: id(2), spec }] });
    node.cluster.world.advance(100);
    const elements = [0, 1, 2].map((index) => elementId(id(2), index));
    cancel(node, elements[0] as JobId);
    node.cluster.world.advance(100);

    const later = watch(hub, { filter: { ...ALL, wholeArrays: true } });
    const opened = watch(hub, { filter: { ...ALL, array: id(2) } });
    cancel(node, elements[1] as JobId);
    node.cluster.world.advance(100);

    expect(new Set(whole.deltaJobs())).toEqual(new Set([id(2)]));
    expect(later.snapshot().jobs.map((job) => job.id)).toEqual([id(1), id(2)]);
    expect(later.snapshot().totalJobs).toBe(2);
    expect(later.snapshot().jobs[1]?.elements).toMatchObject({ total: 3, cancelled: 1 });
    const [first, ...others] = elements;
    expect(opened.snapshot().jobs.map((job) => job.id)).toEqual([...others, first as JobId]);
    expect(opened.deltaJobs()).toEqual([elements[1] as JobId]);
    const { counts, elementCounts } = node.context.replica.view;
    expect([counts.running, counts.cancelled, elementCounts.cancelled]).toEqual([1, 2, 2]);
  });

  test("S13: interrupted between the frames of one flush repeats no event", () => {
    const { node, hub } = start();
    const filter = { ...ALL, events: true };
    const first = watch(hub, { filter });
    node.submit(...Array.from({ length: 700 }, (_, n) => id(n)));
    node.cluster.world.advance(100);

    first.frames.pop();
    const second = watch(hub, { filter, since: first.revision() });

    const events = [...first.messages(), ...second.messages()].flatMap(({ kind }) =>
      kind?.$case === "delta" ? kind.value.events.map((event) => event.id) : [],
    );
    expect(events).toEqual(Array.from({ length: 700 }, (_, n) => id(n)));
  });

  test("sends every change as an event, in order, on request", () => {
    const { node, hub } = start();
    const reader = watch(hub, { filter: { ...ALL, events: true } });

    node.submit(id(1), id(2));
    cancel(node, id(1));
    node.cluster.world.advance(100);

    const events = reader
      .messages()
      .flatMap(({ kind }) => (kind?.$case === "delta" ? kind.value.events : []));
    expect(events.map((event) => `${event.id} ${event.what}`)).toEqual([
      `${id(1)} pending`,
      `${id(2)} pending`,
      `${id(1)} cancelled`,
    ]);
  });
});

function cancel(node: FakeNode, jobId: JobId): void {
  let isApplied = false;
  const body = { kind: "cancel-job", jobId } as const;
  node.context.replica.propose({ principal: "user/alice", body }, () => {
    isApplied = true;
  });
  node.cluster.world.advanceUntil(() => isApplied, 1_000);
}

describe("a change of status that is not in the log", () => {
  const contact = { lastHeardMillis: 0, suspect: false, isPeerDown: false, failures: undefined };

  function startNode() {
    const { node, hub } = start();
    const { nodeId } = node.context;
    node.register({ nodeId, peerId: node.peerId });
    const setDisk = (lowOnDisk: boolean): void => {
      node.context.duties.contacts = () => new Map([[nodeId, { ...contact, lowOnDisk }]]);
    };
    const open = (since: Revision | null = null): Reader => {
      const reader = new Reader();
      hub.subscribe(
        { caller: CALLER, filter: ALL, wantsStatus: false, finishedLimit: 0, since },
        reader,
      );
      return reader;
    };
    return { world: node.cluster.world, setDisk, open };
  }

  const statuses = (reader: Reader) =>
    reader
      .messages()
      .flatMap(({ kind }) => (kind?.$case === "delta" ? kind.value.nodes : []))
      .map(({ status }) => status);

  test("is sent once, within half a second", () => {
    const { world, setDisk, open } = startNode();
    const reader = open();

    setDisk(true);
    world.advance(500);
    expect(statuses(reader)).toEqual(["disk full"]);

    world.advance(5_000);
    expect(statuses(reader)).toEqual(["disk full"]);
  });

  test("is corrected for a reader that connected while it lasted", () => {
    const { world, setDisk, open } = startNode();
    open();

    setDisk(true);
    const late = open();
    setDisk(false);
    world.advance(500);

    expect([late.snapshot().nodes[0]?.status, ...statuses(late)]).toEqual(["disk full", "ready"]);
  });

  test("reaches a reader that resumes", () => {
    const { setDisk, open } = startNode();
    const revision = open().revision();

    setDisk(true);

    expect(statuses(open(revision))).toEqual(["disk full"]);
  });
});
