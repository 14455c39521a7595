import { afterAll, expect, test } from "bun:test";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { runPage, shellEnv } from "./harness/manual-page.ts";
import { until } from "./harness/until.ts";

const lab = new Lab();
afterAll(() => lab.close());

test("every recipe of the runbook works, and the dead server is replaced", async () => {
  const cluster = await LocalCluster.allocate(lab, "dev");
  await cluster.up("--driver", "process");
  await cluster.nl(["cluster", "pause", "--message", "a migration"]);
  expect((await cluster.up()).stderr).toMatch(/no job starts .* paused by .*: a migration/);
  await cluster.nl(["cluster", "resume"]);
  const [env, address] = [shellEnv(lab, cluster), cluster.addressOf("n3")];

  const output = await runPage("runbook.md", { lab, env });
  const [join] = /nl agent --join .*/.exec(output) ?? [];
  const flags = `--dir ${lab.path("new")} --listen ${address} --driver process`;
  Bun.spawn(["sh", "-c", `exec ${join} ${flags}`], { env, stdout: "ignore", stderr: "ignore" });

  expect(output.match(/^local +n\d +restarted$/gm)).toHaveLength(3);
  const client = cluster.client([cluster.addressOf("n1"), cluster.addressOf("n2")]);
  await until("the new server votes", async () => {
    const listed = await client.listMembers();
    return listed.ok && listed.value.tolerates === 1;
  });
  cluster.closeClients();
});
