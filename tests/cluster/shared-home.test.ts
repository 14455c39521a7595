import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { agentFile } from "../../cmd/data-root/cluster-file.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** Seen from a second machine, a node's log is locked, and its record is that of another boot. */

const lab = new Lab();
afterAll(() => lab.close());
const cluster = await LocalCluster.allocate(lab, "dev");
const file = agentFile(cluster.root, "n1");
let record = "";

beforeAll(async () => {
  await cluster.up("--nodes", "1", "--driver", "plain");
  const own = JSON.parse(readFileSync(file, "utf8"));
  record = JSON.stringify({ ...own, bootId: "other", machine: "first.test" });
  writeFileSync(file, record);
});

test.each(["ps", "up", "node start n1", "node run n1", "up --fresh"])(
  "nl %s names the machine that runs the cluster, and changes nothing",
  async (words) => {
    const ports = words.startsWith("up") ? ["--port-base", `${cluster.portBase}`] : [];

    const { code, stderr } = await cluster.nl([...words.split(" "), ...ports]);

    expect(stderr).toContain("first.test");
    expect(code).not.toBe(0);
    expect(readFileSync(file, "utf8")).toBe(record);
  },
);

test("a cluster that has stopped on another machine starts here", async () => {
  await cluster.nl(["down", "--now"]);
  writeFileSync(file, record);

  expect(await cluster.up()).toMatchObject({ code: 0 });
});
