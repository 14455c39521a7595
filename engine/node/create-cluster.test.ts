import { expect, test } from "bun:test";
import { mkdtempSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isMissing } from "../../tests/support/requirements.ts";
import { mountSmallDisk } from "../../tests/support/small-disk.ts";
import { value } from "../api/testing/live-cluster.ts";
import type { NodeId, PeerId } from "../model/ids.ts";
import { openStoppedNode } from "../offline/stopped-node.ts";
import { roleOfUser } from "../state/access/role-of-user.ts";
import { createCluster } from "./create-cluster.ts";

test.skipIf(isMissing("root"))(
  "a disk too full for the certificates is reported as a disk error, not a bug",
  async () => {
    const disk = mkdtempSync(join(tmpdir(), "nl-full-"));
    // Enough files for the log, not for what comes after it.
    mountSmallDisk(disk, "size=1m,nr_inodes=8");
    try {
      const created = createCluster({
        directory: join(disk, "cluster"),
        name: "nl",
        nodes: [{ id: "n1" as NodeId, rpcAddress: "127.0.0.1:1", httpAddress: "127.0.0.1:2" }],
        user: "admin",
      });

      await expect(created).rejects.toMatchObject({ code: "ENOSPC" });
      expect(readdirSync(disk)).toEqual([]);
    } finally {
      Bun.spawnSync(["umount", disk]);
      rmdirSync(disk);
    }
  },
);

test("a new cluster knows its founder's role before her first call", async () => {
  const parent = mkdtempSync(join(tmpdir(), "nl-founder-"));
  const self = { nodeId: "n1" as NodeId, peerId: 1 as PeerId };
  await createCluster({
    directory: join(parent, "cluster"),
    name: "nl",
    nodes: [{ id: self.nodeId, rpcAddress: "127.0.0.1:1", httpAddress: "127.0.0.1:2" }],
    user: "fay",
  });

  const { state, log } = value(openStoppedNode(join(parent, "cluster", "n1"), self));

  expect(roleOfUser(state, "fay", { now: Date.now(), trustedSince: 0 })).toBe("admin");
  log.close();
  rmSync(parent, { recursive: true });
});
