import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { BareHost } from "./bare-host.ts";
import { EditLoop } from "./edit-loop.ts";
import { FILE_SYSTEMS } from "./file-systems.ts";
import { buildProbe } from "./project.ts";

const SEEDS = runsTier("release") ? 24 : 2;

describe.skipIf(isMissing("root", "gcc", "mkfs", "btrfs"))(
  "every job sees exactly its upload",
  () => {
    let lab: Lab;
    let probe: string;
    beforeAll(() => {
      lab = new Lab();
      probe = buildProbe(lab.directory);
    });
    afterAll(() => lab.close());

    test.each([
      ["ext4", { rounds: 25, isKept: true }],
      ["btrfs", { rounds: 10, isKept: true }],
      ["ext4 with whole seconds", { rounds: 4, isKept: false }],
      ["tmpfs", { rounds: 4, isKept: false }],
      ["overlay on tmpfs", { rounds: 2, isKept: false }],
    ] as const)("on %s", async (fileSystem, { rounds, isKept }) => {
      const disk = mkdtempSync(lab.path("disk-"));
      FILE_SYSTEMS[fileSystem](disk);
      let reusedCount = 0;

      for (let seed = 1; seed <= SEEDS; seed++) {
        await using host = new BareHost(mkdtempSync(join(disk, "node-")));
        const project = { directory: mkdtempSync(lab.path("project-")), probe, largeBytes: 20_000 };
        const loop = new EditLoop({ ...project, seed, isUndated: seed % 2 === 0, run: host.run });
        await loop.check("alice", "./probe map data/large");
        for (let round = 0; round < rounds; round++)
          reusedCount += Number(await loop.round(loop.random.chance(15) ? "bob" : "alice"));
      }

      expect(reusedCount > (SEEDS * rounds) / 2).toBe(isKept);
    });
  },
);
