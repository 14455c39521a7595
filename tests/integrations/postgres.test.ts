import { afterAll, expect, test } from "bun:test";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { TEST_MILLIS } from "../support/test-settings.ts";
import { startPostgres } from "./postgres.ts";

const PSQL = "psql -X -v ON_ERROR_STOP=1";
const RANGE = `id > \${NL_PREVIOUS_RESULT:-0} AND id <= $NL_RESULT_BOUND`;
const ROWS_PER_RUN = 100;

/** While the file `hold-STEP` exists, the step waits after its work, so that a leader dies meanwhile. */
const waitIn = (step: string): string =>
  `while test -e hold-${step}; do touch waiting; sleep 0.2; done`;

/** `rates` has an element for each foreign currency among the new orders. Often there is none. */
const JOBS = {
  bound: {
    run: `to=$(${PSQL} -Atc "SELECT coalesce(max(id), 0) FROM orders")
      test $to != \${NL_PREVIOUS_RESULT:-0} || exit 99; ${waitIn("bound")}; echo $to`,
    result: { from: "stdout" },
    carry: true,
    empty_on_exit: 99,
  },
  currencies: {
    after: "bound",
    run: `${PSQL} -Atc "SELECT DISTINCT currency FROM orders WHERE ${RANGE} AND currency <> 'EUR'"
      ${waitIn("currencies")}`,
    result: { from: "stdout", format: "lines" },
  },
  rates: {
    array: { items_from: "currencies" },
    run: `${PSQL} -c "INSERT INTO rates VALUES ('$NL_ARRAY_ITEM') ON CONFLICT DO NOTHING"
      ${waitIn("rates")}`,
  },
  load: {
    after: ["bound", "rates"],
    run: `${PSQL} -c "\\copy (SELECT * FROM orders WHERE ${RANGE}) TO $NL_JOB_ID.csv CSV"
      ${PSQL} -c "\\copy warehouse FROM pstdin CSV" <$NL_JOB_ID.csv; ${waitIn("load")}`,
  },
};

/** What the remark on a held run recommends. */
const REMEDY = { load: { ...JOBS.load, after: ["bound", { job: "rates", when: "not_failed" }] } };

type Run = {
  readonly currencies: readonly string[];
  readonly killIn?: keyof typeof JOBS;
  readonly outcome: "completed" | "held" | "empty";
};

const RUNS: readonly Run[] = [
  { currencies: ["EUR", "USD"], outcome: "completed" },
  { currencies: ["EUR"], killIn: "currencies", outcome: "held" },
  { currencies: ["EUR"], outcome: "held" },
  { currencies: ["CHF", "GBP"], killIn: "rates", outcome: "completed" },
  { currencies: [], outcome: "empty" },
  { currencies: ["EUR", "JPY"], killIn: "load", outcome: "completed" },
  { currencies: ["EUR"], killIn: "bound", outcome: "held" },
];

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");

afterAll(() => lab.close());

async function apply(jobs: object, env: object): Promise<void> {
  const orders = {
    cron: "0 0 1 1 *",
    accept: "held-cursor",
    defaults: { here: "work", env },
    jobs,
  };
  writeFileSync(lab.path("orders.yaml"), JSON.stringify({ schedules: { orders } }));
  expect(await cluster.nl(["apply", "-f", "orders.yaml"])).toMatchObject({ code: 0 });
}

async function runOnce({ killIn }: Run): Promise<{ cursor: number; outcome: string }> {
  const [hold, waiting] = [lab.path("work", `hold-${killIn}`), lab.path("work", "waiting")];
  rmSync(waiting, { force: true });
  if (killIn) writeFileSync(hold, "");
  const running = cluster.nl(["schedule", "run", "orders", "--wait"], { limitMillis: TEST_MILLIS });
  if (killIn) {
    await until(`${killIn} has done its work`, () => existsSync(waiting));
    await cluster.kill(await cluster.leader());
    rmSync(hold);
    expect(await cluster.up()).toMatchObject({ code: 0 });
  }
  expect(await running).toMatchObject({ code: 0 });
  const { schedule } = value(await cluster.client().getSchedule("orders"));
  cluster.closeClients();
  const { empty, isCursorHeld, state = "" } = schedule?.history.at(-1) ?? {};
  const outcome = (empty && "empty") || (isCursorHeld && "held") || state;
  return { cursor: Number(schedule?.carried?.value), outcome };
}

test.skipIf(isMissing("postgres"))(
  "a load through an array that is sometimes empty delivers every row while leaders are killed",
  async () => {
    await using postgres = await startPostgres(lab);
    const { query, env } = postgres;
    await query(`CREATE TABLE orders (id serial, currency text);
      CREATE TABLE rates (currency text PRIMARY KEY); INSERT INTO rates VALUES ('EUR');
      CREATE TABLE warehouse (id integer, currency text REFERENCES rates)`);
    const missing = "SELECT count(*) FROM (TABLE orders EXCEPT TABLE warehouse) AS rows";
    const check = async (run: Run): Promise<void> => {
      for (const currency of run.currencies)
        await query(`INSERT INTO orders (currency)
          SELECT '${currency}' FROM generate_series(1, ${ROWS_PER_RUN})`);
      const { cursor, outcome } = await runOnce(run);
      const skipped = Number(await query(`${missing} WHERE id <= ${cursor}`));
      expect({ skipped, outcome }).toEqual({ skipped: 0, outcome: run.outcome });
    };
    mkdirSync(lab.path("work"));
    expect(await cluster.up("--nodes", "3")).toMatchObject({ code: 0 });

    await apply(JOBS, env);
    for (const run of RUNS) await check(run);
    await apply({ ...JOBS, ...REMEDY }, env);
    await check({ currencies: ["EUR"], killIn: "load", outcome: "completed" });

    expect(await query(missing)).toBe("0");
    expect(await query("SELECT count(DISTINCT id) FROM warehouse")).toBe("1000");
  },
  3 * TEST_MILLIS,
);
