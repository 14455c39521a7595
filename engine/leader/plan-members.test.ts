import { describe, expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import type { Index, NodeId, PeerId } from "../model/ids.ts";
import type { ConfState } from "../replica/replica.ts";
import type { NodeRecord, RaftRole } from "../state/cluster-state.ts";
import { type MembersNow, type MembersStep, planMembers } from "./plan-members.ts";

const LAST = 5_000 as Index;

const node = (id: number, seat: RaftRole, change: Partial<NodeRecord> = {}): NodeRecord => ({
  id: `n${id}` as NodeId,
  peerId: id as PeerId,
  seat,
  storeId: `store-${id}`,
  roles: ["server"],
  rpcAddress: `host-${id}:7171`,
  httpAddress: "",
  liveness: "alive",
  drain: null,
  cpuMillis: 0,
  memoryBytes: 0,
  slots: 0,
  drivers: [],
  labels: {},
  featureLevel: FEATURE_LEVEL,
  version: "",
  registered: true,
  isTemporary: false,
  endsAt: 0,
  ...change,
});

const conf = (voters: readonly number[], learners: readonly number[] = []): ConfState => ({
  voters: voters as PeerId[],
  votersOutgoing: [],
  learners: learners as PeerId[],
  learnersNext: [],
  autoLeave: false,
});

type Peer = {
  readonly id: number;
  readonly match?: number;
  readonly active?: boolean;
  readonly state?: "probe" | "replicate";
};

/** Node 1 leads; peers not named are caught up and answer. */
function plan(
  members: ConfState,
  nodes: readonly NodeRecord[],
  more: {
    readonly peers?: readonly Peer[];
    readonly working?: readonly number[];
    readonly silent?: readonly number[];
    readonly firstIndex?: number;
    readonly lastIndex?: number;
  } = {},
): MembersStep {
  const progress = [...members.voters, ...members.learners].map((id) => {
    const peer = more.peers?.find((other) => other.id === id);
    const { match = LAST, active = true, state = "replicate" } = peer ?? {};
    return { id, match: match as Index, active, state } as const;
  });
  const now: MembersNow = {
    self: 1 as PeerId,
    silent: new Set(more.silent as PeerId[] | undefined),
    conf: members,
    firstIndex: (more.firstIndex ?? 2) as Index,
    lastIndex: (more.lastIndex ?? LAST) as Index,
    progress,
    nodes,
    liveAttemptCount: (id) => (more.working?.includes(Number(id.slice(1))) ? 1 : 0),
  };
  return planMembers(now);
}

const three = [node(1, "voter"), node(2, "voter"), node(3, "voter")];
const change = (...ops: readonly (readonly [string, number])[]) => ({
  kind: "change",
  changes: ops.map(([op, id]) => ({ op, id })),
});

describe("the next membership change", () => {
  test("is none when every node has its desired role", () => {
    const worker = node(0, "none", { id: "w1" as NodeId });

    expect(plan(conf([1, 2, 3], [4]), [...three, node(4, "learner"), worker])).toEqual({
      kind: "none",
    });
  });

  test("adds new nodes as learners first, including future voters", () => {
    expect(plan(conf([1, 2, 3]), [...three, node(4, "voter"), node(5, "learner")])).toEqual(
      change(["learner", 4], ["learner", 5]) as MembersStep,
    );
  });

  test("promotes a learner once it responds and its lag is small (P18)", () => {
    const members = conf([1, 2, 3], [4]);
    const nodes = [...three, node(4, "voter")];

    expect(plan(members, nodes, { peers: [{ id: 4, match: 3_999 }] }).kind).toBe("wait");
    expect(plan(members, nodes, { peers: [{ id: 4, active: false }] }).kind).toBe("wait");
    expect(plan(members, nodes, { peers: [{ id: 4, match: 4_000 }] })).toEqual(
      change(["voter", 4]) as MembersStep,
    );
  });

  test("never promotes a learner that has acknowledged nothing, even on a short log (P18)", () => {
    const nodes = [...three, node(4, "voter")];
    const peers = [{ id: 4, match: 0 }];

    expect(plan(conf([1, 2, 3], [4]), nodes, { peers, lastIndex: 20 }).kind).toBe("wait");
    expect(
      plan(conf([1, 2, 3], [4]), nodes, { peers: [{ id: 4, match: 1 }], lastIndex: 20 }),
    ).toEqual(change(["voter", 4]) as MembersStep);
  });

  test("never promotes a learner that has just died (P18)", () => {
    const nodes = [...three, node(4, "voter"), node(5, "voter")];
    const peers = [4, 5].map((id) => ({ id, active: true, state: "probe" }) as const);

    expect(plan(conf([1, 2, 3], [4, 5]), nodes, { peers }).kind).toBe("wait");
  });

  test("never promotes a learner that needs a snapshot, however small its lag (P18)", () => {
    const nodes = [...three, node(4, "voter")];
    const peers = [{ id: 4, match: 4_900 }];

    expect(plan(conf([1, 2, 3], [4]), nodes, { peers, firstIndex: 4_902 }).kind).toBe("wait");
    expect(plan(conf([1, 2, 3], [4]), nodes, { peers, firstIndex: 4_901 })).toEqual(
      change(["voter", 4]) as MembersStep,
    );
  });

  test("removes a node that was deleted while it was still being added", () => {
    expect(plan(conf([1, 2, 3], [4]), three)).toEqual(change(["remove", 4]) as MembersStep);
    expect(plan(conf([1, 2, 3, 4]), three)).toEqual(change(["remove", 4]) as MembersStep);
  });

  test("waits for a joint configuration to end (P15)", () => {
    const joint = { ...conf([1, 2, 4]), votersOutgoing: [1, 2, 3] as PeerId[] };

    expect(plan(joint, [...three, node(4, "voter")]).kind).toBe("wait");
  });

  test("keeps a leaving node until it runs nothing or is lost (S5)", () => {
    const staying = [1, 2, 4].map((id) => node(id, "voter"));
    const leaving = [...staying, node(3, "leaving")];
    const lost = [...staying, node(3, "leaving", { liveness: "lost" })];
    const members = conf([1, 2, 3, 4]);

    expect(plan(members, leaving, { working: [3] }).kind).toBe("wait");
    expect(plan(members, leaving)).toEqual(change(["remove", 3]) as MembersStep);
    expect(plan(members, lost, { working: [3], peers: [{ id: 3, active: false }] })).toEqual(
      change(["remove", 3]) as MembersStep,
    );
    expect(plan(conf([1, 2, 4]), leaving)).toEqual({ kind: "forget", nodeId: "n3" as NodeId });
  });

  test("replaces a member in one change", () => {
    const nodes = [node(1, "voter"), node(2, "voter"), node(3, "leaving"), node(4, "voter")];

    expect(plan(conf([1, 2, 3], [4]), nodes)).toEqual(
      change(["voter", 4], ["remove", 3]) as MembersStep,
    );
  });

  test("removes no node if the rest would have no responsive majority", () => {
    const nodes = [node(1, "voter"), node(2, "leaving"), node(3, "voter"), node(5, "voter")];
    const peers = [3, 5].map((id) => ({ id, active: false }));

    expect(plan(conf([1, 2, 3, 5]), nodes, { peers }).kind).toBe("wait");
    expect(plan(conf([1, 2, 3, 5]), [...nodes, node(4, "learner")], { peers })).toEqual(
      change(["learner", 4]) as MembersStep,
    );
  });

  test("never removes the current leader, which transfers leadership first (P14)", () => {
    const nodes = [node(1, "leaving"), node(2, "voter"), node(3, "voter")];

    expect(plan(conf([1, 2, 3]), nodes).kind).toBe("wait");
  });
});

/** `layout` has a letter for the machine of each server, in upper case if the server votes. */
function planOn(
  layout: string,
  changes: Readonly<Record<number, Partial<NodeRecord>>> = {},
  more: Parameters<typeof plan>[2] = {},
): string {
  const nodes = [...layout.toLowerCase()].map((host, at) =>
    node(at + 1, "voter", { rpcAddress: `${host}:${at}`, ...changes[at + 1] }),
  );
  const idsOf = (pattern: RegExp): number[] =>
    [...layout.matchAll(pattern)].map(({ index }) => index + 1);
  const members = conf(idsOf(/[A-Z]/g), idsOf(/[a-z]/g));
  const step = plan(members, nodes, more);
  if (step.kind !== "change") return step.kind;
  return step.changes.map(({ op, id }) => `${op} ${id}`).join(", ");
}

const down = (...ids: number[]) => ({ peers: ids.map((id) => ({ id, active: false })) });
const silent = (...ids: number[]) => ({ ...down(...ids), silent: ids });
const LEAVING = { seat: "leaving" } as const;
const PROMOTED = { isPromoted: true };

describe("votes by machine", () => {
  test.each([
    ["one machine gives every server a vote", "AAa", "voter 3"],
    ["a second machine stays a standby", "AAAb", "watch"],
    ["two voting machines keep their votes", "AB", "none"],
    ["two voting machines use all their servers", "AaaB", "voter 2, voter 3"],
    ["a third machine moves all votes at once", "AAAbc", "voter 4, voter 5, learner 2, learner 3"],
    ["a machine keeps its present voter", "AbBC", "watch"],
  ])("%s", (_, layout, step) => {
    expect(planOn(layout)).toBe(step);
  });

  test("ignore a machine whose server is behind, unregistered or only a learner", () => {
    expect(planOn("Abc", {}, { peers: [{ id: 3, match: 1 }] })).toBe("wait");
    expect(planOn("Abc", { 3: { registered: false } })).toBe("wait");
    expect(planOn("Abc", { 3: { seat: "learner" } })).toBe("watch");
  });

  test("spread while machines are down only if no further loss becomes fatal", () => {
    expect(planOn("AAABC", {}, silent(4, 5))).toBe("watch");
    expect(planOn("AAABC", {}, silent(5))).toBe("watch");
    expect(planOn("AAABCDE", {}, silent(7))).toBe("learner 2, learner 3");
  });

  test("pass from a silent voter to a standby on its machine, but not at once", () => {
    expect(planOn("ABbC", {}, down(2))).toBe("watch");
    expect(planOn("ABbC", {}, silent(2))).toBe("voter 3, learner 2");
    expect(planOn("ABbC", { 2: PROMOTED }, silent(2))).toBe("voter 3, learner 2");
    expect(planOn("ABbC", {}, silent(2, 3))).toBe("watch");
  });

  test("pass from a leaving voter to a standby", () => {
    expect(planOn("ABbC", { 2: LEAVING })).toBe("voter 3, remove 2");
    expect(planOn("ABbC", { 2: LEAVING }, { working: [2] })).toBe("voter 3, learner 2");
    expect(planOn("AaBC", { 1: LEAVING })).toBe("voter 2");
    expect(planOn("Ab", { 1: LEAVING })).toBe("voter 2");
  });

  test("stay only on the leader's machine when the third machine leaves", () => {
    expect(planOn("ABC", { 3: LEAVING })).toBe("remove 3, learner 2");
    expect(planOn("AaBC", { 4: LEAVING })).toBe("voter 2, remove 4, learner 3");
    expect(planOn("BAaC", { 4: LEAVING })).toBe("remove 4, learner 2");
    expect(planOn("ABC", { 3: LEAVING }, down(3))).toBe("remove 3, learner 2");
    expect(planOn("ABC", { 3: LEAVING }, { working: [3] })).toBe("wait");
    expect(planOn("ABC", { 1: LEAVING })).toBe("wait");
    expect(planOn("ABC", { 1: PROMOTED, 3: LEAVING })).toBe("remove 3, learner 2");
    expect(planOn("ABC", { 2: PROMOTED, 3: LEAVING })).toBe("remove 3");
  });

  test("count the machine of a learner on which the cluster was recovered", () => {
    const recovered = { 1: { seat: "learner" } } as const;

    expect(planOn("Ab", recovered)).toBe("watch");
    expect(planOn("Abc", recovered)).toBe("voter 2, voter 3");
  });

  test("follow a user's promotion", () => {
    expect(planOn("Ab", { 2: PROMOTED })).toBe("voter 2");
    expect(planOn("AaBC", { 2: PROMOTED })).toBe("voter 2");
    expect(planOn("ABbC", { 3: PROMOTED })).toBe("voter 3, learner 2");
    expect(planOn("ABBC", { 2: PROMOTED, 3: PROMOTED })).toBe("none");
  });
});
