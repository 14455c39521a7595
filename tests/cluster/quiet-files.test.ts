import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { successOf } from "../lineage/loads/load-cluster.ts";
import { hasColour } from "../lineage/shell/has-colour.ts";
import { processDriver } from "../support/requirements.ts";
import { TEST_MILLIS } from "../support/test-settings.ts";
import { Inbox } from "../year/inbox.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** Healthy jobs with real files. `tests/lineage/shell/fortnight.test.ts` has the passing of time. */

/** Three days of a month that is half a year away, so that no run becomes due during the test. */
const MONTH = new Date(Date.now() - 182 * 86_400_000).toISOString().slice(0, 7);
const CRON = `0 2 1-3 ${Number(MONTH.slice(5))} *`;
const NAMES = ["dump", "rates", "validate", "site"];

const SCHEDULES = `
schedules:
  # Earlier dumps stay next to the new one, and the second step leaves an agent running, as gpg does.
  dump:
    cron: "${CRON}"
    keep: 7
    defaults: {here: .}
    jobs:
      dump:
        run: echo rows | tee dumps/$NL_SCHEDULED_DATE.sql >"$NL_OUTPUTS/$NL_SCHEDULED_DATE.sql"
        outputs: required
      offsite:
        after: dump
        run: |
          setsid sleep 600 >/dev/null 2>&1 &
          cp "$NL_INPUTS"/dump/*.sql offsite/
  # The first attempt of the second day breaks off, and its retry fetches only the missing page.
  rates:
    cron: "${CRON}"
    keep: 30d
    here: .
    retries: {count: 1, backoff: 1s}
    run: |
      for page in 1 2; do
        case $NL_SCHEDULED_DATE/$page in *-02/2) test -e failed || { touch failed; exit 1; }; esac
        test -e rates/$NL_SCHEDULED_DATE-$page || echo 1 >rates/$NL_SCHEDULED_DATE-$page
      done
      cp rates/$NL_SCHEDULED_DATE-* "$NL_OUTPUTS"
    outputs: required
  # Only the first day has rejected rows.
  validate:
    cron: "${CRON}"
    keep: 30d
    here: .
    run: |
      cd "$NL_OUTPUTS"
      case $NL_SCHEDULED_DATE in *-01) echo oat >rejects.csv; esac
      echo rye >clean.csv
    outputs: required
  # Like a target of make, the page is up to date after the first day.
  site:
    cron: "${CRON}"
    keep: 30d
    here: .
    run: test -e site.html || echo page | tee site.html >"$NL_OUTPUTS/site.html"
    outputs: optional
`;

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const inbox = new Inbox();
const cwd = lab.path("shop");

async function nl(...words: readonly string[]): Promise<string> {
  const env = { NL_NOTIFY_HOST: "127.0.0.1" };
  const result = await cluster.nl(words, { cwd, env, limitMillis: TEST_MILLIS });
  expect(result).toMatchObject({ code: 0 });
  return result.stdout.trim();
}

beforeAll(async () => {
  for (const name of ["dumps", "offsite", "rates"])
    mkdirSync(`${cwd}/${name}`, { recursive: true });
  writeFileSync(`${cwd}/shop.yaml`, SCHEDULES);
  await nl("up", "--nodes", "1", "--driver", processDriver(), "--port-base", `${cluster.portBase}`);
  await nl("notify", "default", inbox.urlOf("shop"));
});

afterAll(() => Promise.all([lab.close(), inbox.close()]));

test("old, optional, unchanged and resumed files send no message and colour no run", async () => {
  await nl("apply", "-f", "shop.yaml");

  const range = ["--from", `${MONTH}-01`, "--to", `${MONTH}-03`, "--wait"];
  await Promise.all(NAMES.map((name) => nl("schedule", "backfill", name, ...range)));
  // A receiver gets its messages in order, so no earlier one is still on its way.
  const last = await nl("submit", "-q", "--here", "--notify", inbox.urlOf("shop"), "--", "false");
  await until("the failure has been reported", () => inbox.hasJob("shop", last));

  expect(inbox.alerts).toEqual([]);
  expect(readdirSync(`${cwd}/offsite`)).toHaveLength(3);
  const client = cluster.client();
  for (const name of NAMES) {
    const history = successOf(await client.getSchedule(name)).schedule?.history ?? [];
    const runs = history.map((run) => `${name} ${run.state}${hasColour(run) ? " in colour" : ""}`);
    expect(runs).toEqual(Array(3).fill(`${name} completed`));
  }
});
