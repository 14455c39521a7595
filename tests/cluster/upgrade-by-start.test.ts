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
  const schedules = { stock: { cron: "@yearly", run: "true", empty_on_exit: 1 } };
  writeFileSync(lab.path("stock.yaml"), JSON.stringify({ schedules }));
  await cluster.nl(["apply", "-f", "stock.yaml"]);
  await cluster.nl(["down"]);
  const path = clusterFile(cluster.root);
  const { listedLevel: _, ...earlier } = JSON.parse(readFileSync(path, "utf8"));
  writeFileSync(path, JSON.stringify(earlier));

  const first = await cluster.nl(up);
  await cluster.nl(["down"]);
  const second = await cluster.nl(up);

  expect(first.stderr).toContain("schedule stock: stock has empty_on_exit");
  expect(second).toMatchObject({ code: 0, stderr: expect.not.stringContaining("stock") });
});
