import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { CHECKS, type CheckName } from "../../engine/documents/checks.ts";
import { Repository } from "../apply/testing/repository.ts";
import { type Ran, runInProcess } from "../cli/testing/run-in-process.ts";
import { storedDefinitions } from "../schedules/stored-definitions.ts";
import { storedErrors } from "../schedules/stored-errors.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-checks-"));
const FILES = {
  ".gitignore": "venv\n*.csv\n",
  "venv/pyvenv.cfg": "",
  "a.csv": "",
  "old.txt": "",
  Makefile: "",
};
mkdirSync(join(directory, "venv"));
for (const [name, text] of Object.entries(FILES)) writeFileSync(join(directory, name), text);

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
});

afterAll(async () => {
  await repository.stop();
  rmSync(directory, { recursive: true });
});

const env = { HOME: directory, PATH: "/usr/bin:/bin" };
const JOB = { driver: "process", run: "true" };
const POLL = { empty_on_exit: 99 };
const LIST = { result: { from: "stdout" } };
const ARRAY = { array: { items_from: "a" } };
const UPLOAD = { upload: directory };
const flow = (jobs: object): object => ({ defaults: JOB, jobs });

/** The warnings need other nodes, and are in `cmd/apply`. */
const EXAMPLES: Record<
  Exclude<
    CheckName,
    "empty-retry" | "null-cursor" | "no-failover" | "no-node" | "unenforced-memory"
  >,
  object
> = {
  "approval-result": { jobs: { a: { approve: "Go?", result: "r.json" } } },
  "common-exit-code": { ...JOB, empty_on_exit: 1 },
  "empty-despite-work": flow({ a: {}, b: POLL }),
  "empty-notify": { ...JOB, notify: [] },
  "empty-sandbox": { run: "find /tmp -delete" },
  "held-cursor": flow({ a: { ...LIST, carry: true }, b: ARRAY, c: { after: "b" } }),
  "ignored-file": { ...UPLOAD, run: "venv/bin/python" },
  "missing-path": { here: join(directory, "absent"), run: "true" },
  "missing-result": flow({ a: LIST, b: { run: "echo $NL_RESULT_A" } }),
  "not-failed-alone": flow({ a: {}, b: { after: [{ job: "a", when: "not_failed" }] } }),
  "parameter-syntax": {
    parameters: [{ name: "p", default: "v" }],
    ...flow({ a: { run: "ls $p" } }),
  },
  "partial-input": flow({ a: POLL, b: POLL, c: { after: ["a", "b"] } }),
  "partial-period": { ...JOB, cron: "@weekly", needs: ["daily"] },
  "poll-after-poll": flow({ a: POLL, b: { ...POLL, after: "a" } }),
  "quiet-need": { ...JOB, needs: ["daily", "poll"] },
  "skipped-range": flow({ a: LIST, b: ARRAY, c: { after: "b", run: "ls $NL_PREVIOUS_AT" } }),
  "stale-artifact": { ...UPLOAD, run: "true", artifacts: ["old.txt"] },
  "unexpanded-text": { ...JOB, env: { OUT: "~/out" } },
  "detached-command": { ...JOB, run: "setsid ./load.sh" },
  "ignored-data": { ...UPLOAD, run: "true" },
  "machine-copy": { here: "/srv", machine: ["desk", "spare"], needs: ["daily"], run: "true" },
  "undated-upload": { ...UPLOAD, run: "make" },
  "unknown-need": { ...JOB, needs: ["absent"] },
};

const examples = (kind: string) =>
  Object.entries(EXAMPLES).filter(([name]) => CHECKS[name as CheckName].kind === kind);

function fileOf(fields: object): string {
  const daily = { ...JOB, cron: "@daily" };
  const schedules = { daily, poll: { ...daily, ...POLL }, s: { cron: "@daily", ...fields } };
  return JSON.stringify({ schedules });
}

const validate = (fields: object, ...flags: string[]) =>
  runInProcess(["validate", ...flags, "-f", "-"], fileOf(fields), { env });

const nl = (words: readonly string[], input: object | string = "") =>
  repository.nl(words, { env, stdin: typeof input === "string" ? input : JSON.stringify(input) });

/** The exit code, and the checks that are named. */
const outcomeOf = ({ code, err }: Ran): string =>
  [code, ...(err.match(/(?<=\[)(?!no-node)[a-z-]+(?=\]$)/gm) ?? [])].join(" ");

test.each(examples("error"))(
  "%s rejects a schedule, until it is accepted",
  async (name, fields) => {
    const accepted = { ...fields, accept: [name] };

    const rejections = [await validate(fields), await nl(["apply", "-"], fileOf(fields))];

    for (const ran of rejections) {
      expect(outcomeOf(ran)).toBe(`2 ${name}`);
      expect(ran.err).toContain(`accept: [${name}]`);
    }
    expect(outcomeOf(await validate(accepted))).toBe("0");
    expect(outcomeOf(await nl(["apply", "--dry-run", "-"], fileOf(accepted)))).toBe("0");
  },
);

test.each([
  ...["common-exit-code", "empty-notify", "ignored-file", "stale-artifact", "unexpanded-text"],
  ...["approval-result", "missing-result", "not-failed-alone", "parameter-syntax"],
] as const)("%s rejects a job or a flow, until it is accepted", async (name) => {
  const fields = EXAMPLES[name];
  const words = "jobs" in fields ? ["flow", "run", "-"] : ["submit", "-f", "-"];

  expect(outcomeOf(await nl(words, fields))).toBe(`2 ${name}`);
  expect(outcomeOf(await nl(words, { ...fields, accept: name }))).toBe("0");
  expect(outcomeOf(await nl([...words, "--accept", name], fields))).toBe("0");
});

test.each([
  ["unexpanded-text", ["submit", "-e", "OUT=~/out"]],
  ["stale-artifact", ["submit", "--upload", directory, "--artifact", "old.txt"]],
  ["empty-sandbox", ["schedule", "add", "bare", "--every", "1d"]],
])("%s rejects flags, until it is accepted", async (name, words) => {
  expect(outcomeOf(await nl([...words, "--", "true"]))).toBe(`2 ${name}`);
  expect(outcomeOf(await nl([...words, "--accept", name, "--", "true"]))).toBe("0");
});

test.each(examples("lint"))("%s needs --lint, and can be accepted", async (name, fields) => {
  expect(outcomeOf(await validate(fields))).toBe("0");
  expect(outcomeOf(await validate(fields, "--lint"))).toMatch(new RegExp(`^0 .*${name}`));
  expect(outcomeOf(await validate({ ...fields, accept: name }, "--lint"))).not.toContain(name);
});

test("a missing program is only a guess", async () => {
  const fields = { here: directory, run: "./absent.sh" };

  expect(outcomeOf(await validate(fields))).toBe("0");
  expect(outcomeOf(await validate(fields, "--lint"))).toBe("0 missing-path");
});

test.each<object>([
  ...[{ image: "alpine" }, UPLOAD, { volumes: ["/srv:/srv"] }, { network: "bridge" }, LIST]
    .concat([
      { driver: "auto" },
      { outputs: "required" },
      { artifacts: ["a"] },
      { gpus: 1 },
    ] as never)
    .map((fields) => ({ run: "true", ...fields })),
  { type: "only-in-the-cluster" },
  { here: "/absent", machine: "desk", run: "true" },
  flow({ a: { run: "git clone $URL new" }, b: { after: "a", driver: "auto", here: "/srv/new" } }),
  { ...JOB, accept: ["constructor", "quiet-needs", "unchecked-pipe"] },
])("%j is correct", async (fields) => {
  expect(outcomeOf(await validate(fields))).toBe("0");
});

test.each([[[true]], [{ "quiet-need": true }]])("accept: %j is an error", async (accept) => {
  expect((await validate({ ...JOB, accept })).err).toContain("must be a list of names");
  expect((await nl(["submit", "-f", "-"], { ...JOB, accept })).err).toContain("must be a list");
});

test("the export of a schedule that has chosen its empty sandbox can be applied", async () => {
  await nl(["schedule", "add", "chosen", "--every", "1d", "--driver", "auto", "--", "true"]);
  const { out } = await nl(["schedule", "export", "chosen"]);

  expect((await nl(["apply", "-"], out)).code).toBe(0);
});

test("an undo can restore a schedule that fails a check, and it can be paused and run", async () => {
  const apply = (schedules: object) => nl(["apply", "-"], { schedules });
  const sum = { ...JOB, every: "7d", needs: "rows" };
  await apply({ rows: { ...JOB, every: "1d" } });
  await apply({ rows: { ...JOB, every: "7d" }, sum });

  for (const words of ["undo rows", "pause sum", "resume sum", "run sum"]) {
    expect(outcomeOf(await nl(["schedule", ...words.split(" ")]))).toBe("0");
  }
  expect(outcomeOf(await apply({ sum: { ...sum, paused: true } }))).toBe("0");
  expect(outcomeOf(await apply({ sum }))).toBe("2 partial-period");
});

test.each([
  [{ cron: "0 7 * * 1-5" }, "0 6 * * 1", true],
  [{ needs: ["daily"] }, "0 6 * * 1", true],
  [{ every: "5s" }, "* * * * *", true],
  [{ cron: "*/5 * * * *" }, "*/5 9-17 * * *", true],
  [{ cron: "0 7 * * 5" }, "0 6 * * 1", false],
  [{ cron: "0 7 * * 1-5" }, "@daily", false],
  [{ every: "30d" }, "@monthly", false],
  [{ cron: "0 7 * * 1-5", carry: true, result: "n.json" }, "0 6 * * 1", false],
])("a need with %j runs more often than %s: %p", async (times, cron, isPartial) => {
  const schedules = {
    daily: { ...JOB, cron: "@daily" },
    load: { ...JOB, ...times },
    total: { ...JOB, cron, needs: ["load"] },
  };

  const ran = await runInProcess(["validate", "-"], JSON.stringify({ schedules }));

  expect(outcomeOf(ran)).toBe(isPartial ? "2 partial-period" : "0");
});

test("a need and its dependent are checked together, also in separate files", async () => {
  const apply = async (schedules: object) => outcomeOf(await nl(["apply", "-"], { schedules }));
  const total = { ...JOB, every: "7d", needs: "part" };
  await apply({ part: { ...JOB, every: "1d" } });

  expect(await apply({ total })).toBe("2 partial-period");
  expect(await apply({ part: { ...JOB, every: "7d" }, total })).toBe("0");
  expect(await apply({ part: { ...JOB, every: "1d" } })).toBe("2 partial-period");
  const accepted = { ...total, accept: "partial-period" };
  expect(await apply({ part: { ...JOB, every: "1d" }, total: accepted })).toBe("0");
});

test("the errors of a stored schedule are those that it has not accepted", async () => {
  const names = ["common-exit-code", "empty-sandbox", "unexpanded-text"];
  const fields = { every: "1d", run: "true", empty_on_exit: 1, env: { A: "~/a" }, accept: names };
  await nl(["apply", "-"], { schedules: { kept: fields } });

  await repository.call(async (client) => {
    const all = value(await storedDefinitions(client)).filter(({ name }) => name === "kept");
    const former = all.map((one) => ({
      ...one,
      accept: undefined,
      fields: { ...(one.fields as object), accept: [] },
    }));
    expect(all.flatMap((one) => storedErrors(one, all))).toEqual([]);
    const found = former.flatMap((one) => storedErrors(one, former));
    expect<unknown>(found.map(({ name }) => name).sort()).toEqual(names);
  });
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

test.each<[object, string]>([
  [{ run: "echo $NL_RESULT_A", after: "b" }, "0"],
  [{ run: "echo $NL_RESULT_A", ...ARRAY }, "0"],
  [{ run: "NL_RESULT_A=1; echo $NL_RESULT_A; env | grep NL_RESULT_PART_" }, "0"],
  [{ run: "# not $NL_RESULT_A\ntrue" }, "0"],
  [{ run: `echo \${NL_RESULT_A:-0}` }, "2 missing-result"],
  [{ run: "echo $NL_RESULT_B", after: "b" }, "2 missing-result"],
  [{ run: "echo $NL_RESULT_TYPO", after: "b" }, "2 missing-result"],
])("where b follows a, which has a result, the step %j gives %j", async (step, outcome) => {
  expect(outcomeOf(await validate(flow({ a: LIST, b: { after: "a" }, step })))).toBe(outcome);
});
