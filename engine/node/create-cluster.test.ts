import { expect, test } from "bun:test";
import { mkdtempSync, readdirSync, rmdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isMissing } from "../../tests/support/requirements.ts";
import { mountSmallDisk } from "../../tests/support/small-disk.ts";
import type { NodeId } from "../model/ids.ts";
import { bunClock, bunRandom } from "./bun-platform.ts";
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
        platform: { clock: bunClock(), random: bunRandom() },
        files: () => ({}),
      });

      await expect(created).rejects.toMatchObject({ code: "ENOSPC" });
      expect(readdirSync(disk)).toEqual([]);
    } finally {
      Bun.spawnSync(["umount", disk]);
      rmdirSync(disk);
    }
  },
);
