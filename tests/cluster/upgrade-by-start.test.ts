import { afterAll, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { clusterFile } from "../../cmd/data-root/cluster-file.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

test("the first start of an earlier release's cluster lists the affected schedules", async () => {
  const up = ["up", "--nodes", "1", "--driver", "plain", "--port-base", `${cluster.portBase}`];
  await cluster.nl(up);
  const poll = { cron: "@hourly", paused: true, run: "true", empty_on_exit: 99 };
  const schedules = { stock: { ...poll, alert: { done_by: "07:00" } } };
  writeFileSync(lab.path("stock.yaml"), JSON.stringify({ schedules }));
  await cluster.nl(["apply", "-f", "stock.yaml"]);
  await cluster.nl(["down"]);
  const path = clusterFile(cluster.root);
  const stored = JSON.parse(readFileSync(path, "utf8"));
  writeFileSync(path, JSON.stringify({ ...stored, listedLevel: 11 }));

  const first = await cluster.nl(up);
  await cluster.nl(["down"]);
  const second = await cluster.nl(up);

  expect(first.stderr).toMatch(/schedule stock: .* set alert.done_from: "19:00"/s);
  expect(second).toMatchObject({ code: 0, stderr: expect.not.stringContaining("done_by") });
});
