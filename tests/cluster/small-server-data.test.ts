import { describe, expect, test } from "bun:test";
import { startAgent } from "../../cmd/data-root/node-process.ts";
import { isMissing } from "../support/requirements.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { MemoryCgroup } from "./harness/memory-cgroup.ts";
import { program } from "./harness/program.ts";
import { until } from "./harness/until.ts";
import { AT_ONCE, DATA_LOADS, largeBatch } from "./small-server/data-loads.ts";
import { LIMIT_MILLIS, MIB } from "./small-server/server.ts";
import { expectSurvival, withLab } from "./small-server/survival.ts";

describe.skipIf(isMissing("root", "sandbox"))("a server with 512 MiB", () => {
  test.each(Object.entries(DATA_LOADS))("survives %s", expectSurvival, LIMIT_MILLIS);

  test(
    "survives the batches that larger servers forward to it",
    async () => {
      const cgroup = new MemoryCgroup(512 * MIB);
      await withLab(async (lab) => {
        const cluster = await LocalCluster.allocate(lab, "mixed");
        await cluster.found();
        const nl = [...cgroup.prefix, ...program()];
        startAgent(cluster.root, "n1", { flags: ["--roles", "server"], nl });
        for (const id of ["n2", "n3"]) cluster.serve(id);
        await until("the small server leads", async () => {
          if ((await cluster.leader()) === "n1") return true;
          return (await cluster.client().transferLeader("n1")).ok;
        });
        const clients = ["n2", "n3"].map((id) => cluster.client([cluster.addressOf(id)]));
        // Otherwise the handshakes would spread the load.
        for (const client of clients) expect((await client.getStatus()).ok).toBe(true);
        const batches = Array.from({ length: AT_ONCE }, (_, i) => largeBatch(i));

        await Promise.all(batches.map((one, i) => clients[i % 2]?.submitJobs(one)));

        expect(cgroup.kills).toBe(0);
        const later = await cluster.client([cluster.addressOf("n2")]).submitJobs(largeBatch(0));
        expect(later.ok).toBe(true);
        cluster.closeClients();
      }).finally(() => cgroup.remove());
    },
    LIMIT_MILLIS,
  );
});
