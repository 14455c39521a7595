import { afterAll, beforeAll, expect, test } from "bun:test";
import { hostname } from "node:os";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** A host name means every node of that machine. All three nodes are on this one. */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const host = hostname();

beforeAll(() => cluster.up("--driver", "plain"));
afterAll(() => lab.close());

async function statuses(): Promise<readonly string[]> {
  const listed = await cluster.client().listNodes();
  return listed.ok ? listed.value.nodes.map(({ status = "" }) => status) : [];
}

test("drain and undrain take all nodes of a host", async () => {
  const drained = await cluster.nl(["drain", host, "n1"]);
  const during = await statuses();
  const undrained = await cluster.nl(["undrain", host]);

  expect([drained.code, undrained.code]).toEqual([0, 0]);
  expect(during).toEqual(["drained", "drained", "drained"]);
  expect(await statuses()).toEqual(["ready", "ready", "ready"]);
  expect(drained.stderr.match(/undo: .*/g)?.at(-1)).toEndWith(`undrain ${host} n1`);
});

test.each([[[]], [["--here"]]])("--machine with %j runs only on that host", async (flags) => {
  const run = (machine: string) =>
    cluster.nl(["run", ...flags, "--machine", machine, "--", "echo", "ran"]);

  const [here, elsewhere] = await Promise.all([run(host), run("elsewhere")]);

  expect(here).toMatchObject({ code: 0, stdout: "ran\n" });
  expect(elsewhere).toMatchObject({ code: 125, stdout: "" });
  expect(elsewhere.stderr).toContain("elsewhere");
});

test("a schedule stores the machine of its directory", async () => {
  const flags = ["--every", "1d", "--here", "--machine", `spare,${host}`];

  const added = await cluster.nl(["schedule", "add", "two", ...flags, "--", "true"]);

  expect(added.stderr).toContain(` on spare,${host}\n`);
});

test("a list of machines needs --here", async () => {
  const ran = await cluster.nl(["submit", "--machine", `spare,${host}`, "--", "true"]);

  expect([ran.code, ran.stderr]).toEqual([2, expect.stringContaining("--here")]);
});

test("the drain and the undrain of a dead node say that it is down", async () => {
  const dead = (await cluster.leader()) === "n3" ? "n2" : "n3";
  await cluster.nl(["node", "kill", dead]);
  await until(`${dead} is down`, async () => (await statuses()).includes("down"));

  const drained = await cluster.nl(["drain", dead]);
  const undrained = await cluster.nl(["undrain", dead]);

  expect([drained.code, undrained.code]).toEqual([0, 0]);
  expect(drained.stderr).toContain(`warning: ${dead} is down`);
  expect(undrained.stderr).toContain(`${dead} is down`);
  expect(undrained.stderr).not.toContain("accepts jobs again");
});
