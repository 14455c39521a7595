import { expect } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../harness/lab.ts";
import { SmallServer } from "./server.ts";

type Load = (server: SmallServer, cleanups: AsyncDisposableStack) => Promise<void>;

/** These stream without end, or need a query. */
const NO_LISTS = ["/v1/watch", "/v1/changes", "/v1/selection", "/v1/selection/actions"];

/** Every route that reads without an id. One of them saves a snapshot. */
const LISTS = readFileSync(join(import.meta.dir, "../../surface/routes.txt"), "utf8")
  .matchAll(/^([^\s{]+) GET /gm)
  .map(([, path = ""]) => (path === "/v1/snapshot" ? `${path}?noSecrets=true` : path))
  .filter((path) => !NO_LISTS.includes(path))
  .toArray();

export async function expectAnswers(server: SmallServer, load: string): Promise<void> {
  for (const path of LISTS) expect([path, await server.send(`GET ${path}`)]).toEqual([path, ""]);
  await server.expectAlive(load);
}

export async function withLab(work: (lab: Lab) => Promise<void>): Promise<void> {
  const lab = new Lab({ runtime: {} });
  await work(lab).finally(() => lab.close());
}

/** A new server bears the load, and still answers after a restart. */
export function expectSurvival(name: string, load: Load): Promise<void> {
  return withLab(async (lab) => {
    await using server = await SmallServer.start(lab);
    await using cleanups = new AsyncDisposableStack();

    await load(server, cleanups);

    await server.expectAlive(name);
    await server.restart();
    await expectAnswers(server, `${name}, restarted and listed`);
  });
}
