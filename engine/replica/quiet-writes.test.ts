import { expect, test } from "bun:test";
import type { NodeId } from "../model/ids.ts";
import { createRaft } from "../raft/raft.ts";
import { FakeCluster } from "./testing/fake-cluster.ts";

test("writing only a commit index does not wake the loop", () => {
  const answered: number[] = [];
  const cluster = new FakeCluster(3, () => ({
    createRaft: (config, boot) => {
      const raft = createRaft(config, boot);
      const persisted = raft.persisted.bind(raft);
      raft.persisted = (seq) => {
        answered.push(seq);
        persisted(seq);
      };
      return raft;
    },
  }));
  cluster.start();
  const leader = cluster.leader();
  cluster.world.advance(500);
  answered.length = 0;
  let isCommitted = false;

  const body = { kind: "undrain-node", nodeId: "n1" as NodeId } as const;
  leader.replica.propose({ principal: "user/test:admin", body }, ({ ok }) => {
    isCommitted = ok;
  });
  cluster.world.advance(500);

  expect(isCommitted).toBe(true);
  // The entry, once on each node.
  expect(answered).toHaveLength(3);
});
