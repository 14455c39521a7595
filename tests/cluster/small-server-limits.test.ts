import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { until } from "./harness/until.ts";
import { AGED_STATES, saveSnapshot } from "./small-server/aged-states.ts";
import { DATA_LOADS } from "./small-server/data-loads.ts";
import { LIMIT_MILLIS, SmallServer } from "./small-server/server.ts";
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
