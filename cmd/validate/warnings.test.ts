import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { WARNINGS, type WarningName } from "../../engine/documents/warnings.ts";
import { runInProcess } from "../cli/testing/run-in-process.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-warnings-"));
const FILES = {
  ".gitignore": "venv\n*.csv\n",
  "venv/pyvenv.cfg": "",
  "a.csv": "",
  "old.txt": "",
  Makefile: "",
};
mkdirSync(join(directory, "venv"));
for (const [name, text] of Object.entries(FILES)) writeFileSync(join(directory, name), text);
afterAll(() => rmSync(directory, { recursive: true }));

const POLL = { empty_on_exit: 99 };
const LIST = { result: { from: "stdout" } };
const ARRAY = { array: { items_from: "a" } };
const UPLOAD = { upload: directory };
const flow = (jobs: object): object => ({ defaults: { run: "true" }, jobs });

/** The warnings that need a cluster are in `cmd/apply`, and that of an upgrade in `tests/lineage`. */
const EXAMPLES: Record<
  Exclude<WarningName, "no-failover" | "no-node" | "unenforced-memory">,
  object
> = {
  "approval-result": { jobs: { a: { approve: "Go?", result: "r.json" } } },
  "common-exit-code": { run: "true", empty_on_exit: 1 },
  "docker-timeout": { run: "docker exec app clean", timeout: "1m" },
  "empty-despite-work": flow({ a: {}, b: POLL }),
  "empty-notify": { run: "true", notify: [] },
  "empty-retry": { run: "true", ...POLL, retries: 1 },
  "held-cursor": flow({ a: { ...LIST, carry: true }, b: ARRAY, c: { after: "b" } }),
  "ignored-file": { ...UPLOAD, run: "venv/bin/python" },
  "ignored-overlap": {
    cron: undefined,
    webhook: { verify: "github", secret: "s" },
    overlap: "queue",
    run: "true",
  },
  "missing-path": { upload: join(directory, "absent"), run: "true" },
  "not-failed-alone": flow({ a: {}, b: { after: [{ job: "a", when: "not_failed" }] } }),
  "parameter-syntax": { parameters: [{ name: "p", default: "v" }], jobs: { a: { run: "ls $p" } } },
  "partial-input": flow({ a: POLL, b: POLL, c: { after: ["a", "b"] } }),
  "quiet-need": { needs: ["daily", "poll"], run: "true" },
  "skipped-range": flow({ a: LIST, b: ARRAY, c: { after: "b", run: "ls $NL_PREVIOUS_AT" } }),
  "stale-artifact": { ...UPLOAD, run: "true", artifacts: ["old.txt"] },
  "unexpanded-text": { defaults: { env: { OUT: "~/out" } }, jobs: { a: { run: "true" } } },
  "unknown-need": { needs: ["absent"], run: "true" },
  "detached-command": { run: "setsid ./load.sh" },
  "ignored-data": { ...UPLOAD, run: "true" },
  "machine-copy": { here: "/srv", machine: ["desk", "spare"], needs: ["daily"], run: "true" },
  "partial-period": { cron: "@weekly", needs: ["daily"], run: "true" },
  "poll-after-poll": flow({ a: POLL, b: { ...POLL, after: "a" } }),
  "undated-upload": { ...UPLOAD, run: "make" },
};

function validate(fields: object, ...flags: string[]) {
  const daily = { cron: "@daily", run: "true" };
  const schedules = { daily, poll: { ...daily, ...POLL }, s: { cron: "@daily", ...fields } };
  const env = { HOME: directory, PATH: "/usr/bin:/bin" };
  return runInProcess(["validate", ...flags, "-f", "-"], JSON.stringify({ schedules }), { env });
}

async function namesOf(fields: object, ...flags: string[]): Promise<readonly string[]> {
  const { code, err } = await validate(fields, ...flags);
  expect([code, err]).toEqual([0, err]);
  return err
    .split("\n")
    .flatMap((line) => (line ? (/ \[([a-z-]+)\]$/.exec(line)?.[1] ?? line) : []));
}

test.each(Object.entries(EXAMPLES))(
  "%s ends its line, until it is accepted",
  async (name, fields) => {
    const all = await namesOf(fields, "--lint");

    const accepted = await namesOf({ ...fields, accept: [name] }, "--lint");

    expect(all).toContain(name);
    expect(accepted).toEqual(all.filter((other) => other !== name));
  },
);

test.each(Object.entries(EXAMPLES).filter(([name]) => "isLint" in WARNINGS[name as WarningName]))(
  "%s needs --lint",
  async (_, fields) => {
    expect(await namesOf(fields)).toEqual([]);
  },
);

test("one schedule does not accept the warning of another", async () => {
  const fields = { cron: "@daily", ...EXAMPLES["unexpanded-text"] };
  const schedules = { a: { ...fields, accept: "unexpanded-text" }, b: fields };

  const { err } = await runInProcess(["validate", "-"], JSON.stringify({ schedules }));

  expect(err).toMatch(/^warning: .*schedules\.b\..*\[unexpanded-text\]\n$/);
});

test.each([
  [["quiet-needs"], "did you mean quiet-need?"],
  [["constructor"], 'accept: no warning has the name "constructor"'],
  [[""], "nl help warnings"],
  [[3], "must be a list of names"],
  [{ "quiet-need": true }, "must be a list of names"],
])("accept: %j is an error", async (accept, text) => {
  const { code, err } = await validate({ run: "true", accept });

  expect(code).not.toBe(0);
  expect(err).toContain(text);
});

test.each<[string, object]>([
  ["a daily schedule", { needs: ["daily"], run: "true" }],
  ["one machine", { here: "/srv", machine: "desk", needs: ["daily"], run: "true" }],
  ["a verified dump", { keep: 30, run: "dump && check", artifacts: ["dumps/*.gz"] }],
])("--lint has no warning for %s", async (_, fields) => {
  expect(await namesOf(fields, "--lint")).toEqual([]);
});

test.each([
  [{ cron: "0 7 * * 1-5" }, true],
  [{ needs: ["daily"] }, true],
  [{ cron: "0 7 * * 5" }, false],
  [{ cron: "0 7 * * 1-5", carry: true, result: "n.json" }, false],
  [{ every: "10m" }, false],
])("a weekly schedule follows only one day of %j: %p", async (times, isPartial) => {
  const schedules = {
    daily: { cron: "@daily", run: "true" },
    load: { ...times, run: "true" },
    weekly: { cron: "0 6 * * 1", needs: ["load"], run: "true" },
  };

  const { err } = await runInProcess(["validate", "--lint", "-"], JSON.stringify({ schedules }));

  expect(err).toMatch(isPartial ? /^warning: schedule weekly: .*\[partial-period\]\n$/ : /^$/);
});

test("--lint names the work that a failover can split between two directories", async () => {
  const defaults = { here: "/srv", machine: ["desk", "spare"] };
  const job = { ...defaults, cron: "@yearly", run: "echo 1" };
  const steps = (run: string) => ({
    cron: "@yearly",
    defaults,
    jobs: {
      extract: { run: "date | tee rows >$NL_OUTPUTS/rows", outputs: "required" },
      load: { after: "extract", run },
    },
  });
  const schedules = {
    alone: job,
    cursor: { ...job, ...LIST, carry: true },
    dependent: { ...job, needs: "alone" },
    inputs: steps("cat $NL_INPUTS/extract/rows"),
    files: steps("cat rows"),
  };

  const { err } = await runInProcess(["validate", "--lint", "-"], JSON.stringify({ schedules }));

  expect(err.match(/\w+(?=: it can switch to)/g)?.join()).toBe("cursor,dependent,files");
});
