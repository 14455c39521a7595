import { afterAll, describe, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import grafana from "../../scripts/monitoring/grafana.json";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** Prometheus scrapes a real cluster and evaluates the dashboard's and the alerts' queries. */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
let prometheus: Bun.Subprocess | null = null;

afterAll(async () => {
  prometheus?.kill();
  await prometheus?.exited;
  await lab.close();
});

const RULES = join(import.meta.dir, "../../scripts/monitoring/alerts.yml");

type Rules = {
  readonly groups: readonly {
    readonly rules: readonly { readonly alert: string; readonly expr: string }[];
  }[];
};

describe.skipIf(isMissing("prometheus"))("monitoring", () => {
  test("every dashboard query returns data, and no alert fires on a healthy cluster", async () => {
    await cluster.up("--driver", "plain");
    const query = await startPrometheus();
    await cluster.nl(["run", "--", "true"]);
    await cluster.nl(["run", "--", "false"]);
    await until("two scrapes have seen the jobs", async () => {
      const ended = await query("sum(nl_jobs_total offset 2s)");
      return ended[0]?.value[1] === "2";
    });

    const panelQueries = grafana.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));
    const { groups } = Bun.YAML.parse(await Bun.file(RULES).text()) as Rules;
    const rules = groups.flatMap((group) => group.rules);
    const alerts = rules.map(({ expr }) => expr);
    // An alert fires only after its condition has held for a while, so one late scrape is ignored.
    await until("every panel shows something, and no alert holds", async () => {
      const found = await finding(query, [...panelQueries, ...alerts]);
      const empty = panelQueries.filter((expr) => !found.has(expr));
      const holding = rules.filter(({ expr }) => found.has(expr)).map(({ alert }) => alert);
      // The disk of a busy test machine may well be slow.
      const alarming = holding.filter((alert) => alert !== "NlSlowDisk");
      if (empty.length === 0 && alarming.length === 0) return true;
      throw new Error(JSON.stringify({ empty, alarming }));
    });
    await until("one node leads", async () => {
      return (await query("sum(nl_raft_is_leader)"))[0]?.value[1] === "1";
    });

    for (const id of cluster.nodeIds.slice(0, 2)) await cluster.kill(id);
    const leaderless = rules.find(({ alert }) => alert === "NlNoLeader");
    await until("the alert sees that nobody leads", async () => {
      return (await query(leaderless?.expr ?? "")).length > 0;
    });
  });
});

/** The queries that return a result. */
async function finding(
  query: (expr: string) => Promise<readonly Sample[]>,
  expressions: readonly string[],
): Promise<ReadonlySet<string>> {
  const answers = await Promise.all(expressions.map(query));
  return new Set(expressions.filter((_, at) => (answers[at]?.length ?? 0) > 0));
}

type Sample = { readonly value: readonly [number, string] };

/** Starts Prometheus on loopback, scraping every second. Resolves to a query function. */
async function startPrometheus(): Promise<(expr: string) => Promise<readonly Sample[]>> {
  const directory = lab.path("prometheus");
  mkdirSync(directory);
  const targets = await Promise.all(
    cluster.addresses.map(async (address) => {
      const status = await cluster.client([address]).getStatus();
      return status.ok ? new URL(status.value.webAddress).host : "";
    }),
  );
  const config = {
    global: { scrape_interval: "1s", evaluation_interval: "1s" },
    rule_files: [RULES],
    scrape_configs: [{ job_name: "nl", static_configs: [{ targets }] }],
  };
  writeFileSync(join(directory, "config.yml"), JSON.stringify(config));
  const address = `127.0.0.1:${cluster.portBase + 9}`;
  prometheus = Bun.spawn(
    [
      ...["prometheus", `--config.file=${join(directory, "config.yml")}`],
      ...[`--storage.tsdb.path=${join(directory, "data")}`, `--web.listen-address=${address}`],
    ],
    { stdout: "ignore", stderr: Bun.file(join(directory, "log")) },
  );
  const query = async (expr: string): Promise<readonly Sample[]> => {
    const query = new URLSearchParams({ query: expr });
    const response = await fetch(`http://${address}/api/v1/query?${query}`);
    const answer = (await response.json()) as {
      readonly status: string;
      readonly error?: string;
      readonly data: { readonly result: readonly Sample[] };
    };
    if (answer.status !== "success") throw new Error(`${expr}: ${answer.error}`);
    return answer.data.result;
  };
  await until("prometheus has scraped every node", async () => {
    const found = await query("sum(up)").catch(() => []);
    return found[0]?.value[1] === String(targets.length);
  });
  return query;
}
