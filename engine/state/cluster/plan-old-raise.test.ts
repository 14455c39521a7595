import { expect, test } from "bun:test";
import { NOBODY, type NodeId, type PeerId } from "../../model/ids.ts";
import type { NodeRecord } from "../cluster-state.ts";
import { planOldRaise } from "./plan-old-raise.ts";

const RUNS = {
  new: { featureLevel: 15, version: "2.0.0" },
  held: { featureLevel: 14, version: "2.0.0" },
  "1.6": { featureLevel: 14, version: "1.6.0" },
  "1.5": { featureLevel: 13, version: "1.5.0" },
};

type Member = keyof typeof RUNS | `${keyof typeof RUNS} down`;

/** The servers n1, n2, … and one worker, w1. */
function plan(servers: readonly Member[], worker: Member, conf = {}): string {
  const members = [
    ...servers.map((member, at) => ({ id: `n${at + 1}`, peerId: at + 1, member })),
    { id: "w1", peerId: NOBODY, member: worker },
  ];
  const nodes = members.map(({ member, ...ids }) => {
    const runs = RUNS[member.replace(" down", "") as keyof typeof RUNS];
    return [ids.id as NodeId, { ...ids, ...runs } as unknown as NodeRecord] as const;
  });
  const down = members.filter(({ member }) => member.endsWith("down"));
  const planned = planOldRaise({
    view: { commonNodes: new Map(nodes) },
    conf: { voters: servers.map((_, at) => (at + 1) as PeerId), votersOutgoing: [], ...conf },
    down: new Set(down.map(({ id }) => id as NodeId)),
    version: "2.0.0",
  });
  return planned.kind === "raise" ? "raise" : `${planned.kind} ${planned.nodeIds}`;
}

test.each<[readonly Member[], Member, string]>([
  [["new", "held", "1.6"], "1.6", "raise"],
  [["new", "new", "new down"], "new", "raise"],
  [["new", "held", "1.5 down"], "new", "force n3"],
  [["new", "new", "new"], "1.5", "force w1"],
  [["new", "new", "1.6 down"], "1.5", "force w1"],
  [["new", "new", "1.5"], "new", "await-restart n3"],
  [["new", "new", "1.6"], "1.5 down", "await-restart n3"],
  [["new", "1.5 down", "1.5 down"], "new", "await-quorum n2,n3"],
  [["new", "1.5 down"], "new", "await-quorum n2"],
])("the servers %j with the worker %s lead to: %s", (servers, worker, expected) => {
  expect(plan(servers, worker)).toBe(expected);
});

test("a forced raise needs a quorum in both halves of a joint configuration", () => {
  const joint = { voters: [1, 2], votersOutgoing: [1, 3] };

  expect(plan(["new", "new", "1.5 down"], "new", joint)).toBe("await-quorum n3");
});
