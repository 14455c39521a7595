import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { startAgent } from "../../cmd/data-root/node-process.ts";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { MemoryCgroup } from "./harness/memory-cgroup.ts";
import { program } from "./harness/program.ts";
import { until } from "./harness/until.ts";
import { AGED_STATES, saveSnapshot } from "./small-server/aged-states.ts";
import { AT_ONCE, DATA_LOADS, largeBatch } from "./small-server/data-loads.ts";
import { LIMIT_MILLIS, MIB, SmallServer } from "./small-server/server.ts";
import { TABLE_LOADS } from "./small-server/table-loads.ts";

/** These stream without end, or need a query. */
const NO_LISTS = ["/v1/watch", "/v1/changes", "/v1/selection", "/v1/selection/actions"];

/** Every route that reads without an id. One of them saves a snapshot. */
const LISTS = readFileSync(join(import.meta.dir, "../surface/routes.txt"), "utf8")
  .matchAll(/^([^\s{]+) GET /gm)
  .map(([, path = ""]) => (path === "/v1/snapshot" ? `${path}?noSecrets=true` : path))
  .filter((path) => !NO_LISTS.includes(path))
  .toArray();

async function expectAnswers(server: SmallServer, load: string): Promise<void> {
  for (const path of LISTS) expect([path, await server.send(`GET ${path}`)]).toEqual([path, ""]);
  await server.expectAlive(load);
}

async function expectSurvival(server: SmallServer, load: string): Promise<void> {
  await server.expectAlive(load);
  await server.restart();
  await expectAnswers(server, `${load}, restarted and listed`);
}

/** The last of the missed times runs at once. */
async function resumeSchedules(server: SmallServer): Promise<void> {
  await server.nl("snapshot", "resume", join(server.cluster.root, "resume.json"));
  await until("a schedule has run", async () => {
    const ids = await server.nl(
      "ps",
      "--state",
      "completed",
      "--since",
      "1m",
      "--limit",
      "1",
      "-q",
    );
    return ids !== "";
  });
}

async function withLab(work: (lab: Lab) => Promise<void>): Promise<void> {
  const lab = new Lab({ runtime: {} });
  await work(lab).finally(() => lab.close());
}

describe.skipIf(isMissing("root", "sandbox"))("a server with 512 MiB", () => {
  test.each(Object.entries({ ...TABLE_LOADS, ...DATA_LOADS }))(
    "survives %s",
    (name, load) =>
      withLab(async (lab) => {
        await using server = await SmallServer.start(lab);
        await using cleanups = new AsyncDisposableStack();

        await load(server, cleanups);

        await expectSurvival(server, name);
      }),
    LIMIT_MILLIS,
  );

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

  test.each(Object.entries(AGED_STATES))(
    "goes on after %s",
    (name, build) =>
      withLab(async (lab) => {
        const aged = build();
        console.log(`${name}: ${Math.round(100 * aged.used)}% of the budget`);
        await saveSnapshot(aged, lab.path("aged.snap"));
        await using server = await SmallServer.start(lab, lab.path("aged.snap"));

        await server.nl("cluster", "confirm-budget");
        if (aged.state.upward.schedules(aged.state).size > 0) await resumeSchedules(server);
        // More than the budget has left, so that the server has to delete.
        await server.nl(
          "wait",
          await server.nl("submit", "--array", "5000", "--", "echo", "hello"),
        );

        await expectAnswers(server, name);
        await server.restart();
        await expectAnswers(server, `${name}, restarted`);
      }),
    LIMIT_MILLIS,
  );
});
