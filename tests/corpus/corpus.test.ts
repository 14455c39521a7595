import { afterAll, beforeAll, expect, test } from "bun:test";
import { chmodSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Repository } from "../../cmd/apply/testing/repository.ts";
import {
  type StoredDefinition,
  storedDefinitions,
} from "../../cmd/schedules/stored-definitions.ts";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { scriptOf } from "../../engine/model/jobs/default-name.ts";
import type { TaskLaunch } from "../../engine/task-host/drivers/task-driver.ts";
import { withInterpreter } from "../../engine/task-host/tasks/script-command.ts";

/**
 * 82 correct jobs that are restated from public sources, and some mistakes. A new check or default
 * may reject at most two of those jobs, and may not change what the others do (ADR-0188).
 */

type Schedules = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

const read = (name: string): string => readFileSync(join(import.meta.dir, name), "utf8");
const schedulesIn = (text: string): Schedules =>
  (Bun.YAML.parse(text) as { readonly schedules: Schedules }).schedules;

const ENV = { PATH: "/usr/bin:/bin" };

let repository: Repository;
let correct: Schedules;
let applied: Awaited<ReturnType<typeof apply>>;

beforeAll(async () => {
  repository = await Repository.start();
  const words = [
    "schedule",
    "import",
    "--here",
    "--set",
    "timezone=UTC",
    "--set",
    "timeout=1h",
    "-",
  ];
  const imported = await repository.nl(words, { stdin: read("crontab.txt"), env: ENV });
  correct = { ...schedulesIn(imported.out), ...schedulesIn(read("jobs.yaml")) };
  applied = await apply(correct);
});
afterAll(() => repository.stop());

/** Applies all schedules but those that an error names, as a user would after reading it. */
async function apply(schedules: Schedules) {
  const rest = new Map(Object.entries(schedules));
  const rejected = new Map<string, string>();
  for (;;) {
    const stdin = JSON.stringify({ schedules: Object.fromEntries(rest) }, null, 1);
    const { code, err } = await repository.nl(["apply", "-"], { stdin, env: ENV });
    if (code === 0) return { rejected, err, stored: await storedAmong(rest) };
    const [line = err, name = ""] = /^error: .*?schedules?[. ]([\w-]+).*/m.exec(err) ?? [];
    if (!rest.delete(name)) throw new Error(err);
    rejected.set(name, /\[([a-z-]+)\]$/.exec(line)?.[1] ?? line);
  }
}

async function storedAmong(names: ReadonlyMap<string, unknown>) {
  let stored: readonly StoredDefinition[] = [];
  await repository.call(async (client) => {
    stored = value(await storedDefinitions(client));
  });
  return stored.filter(({ name }) => names.has(name));
}

const PROGRAMS =
  "pg_dump pg_basebackup indexer aws s3cmd mongodump kubectl runuser sqlite3 lftp docker sftp ssh " +
  "dbt curl python jq";

/** Runs a command in a new directory, in which every program is healthy, except `broken`. */
async function resultOf(command: readonly string[]) {
  const directory = repository.write("work", { "users.txt": "ann:x:1:1::/home\n" });
  for (const name of ["dumps", "out"]) mkdirSync(join(directory, name));
  const env = { PATH: `${programs()}:${ENV.PATH}`, NL_OUTPUTS: "out", NL_INPUTS: "in" };
  const child = Bun.spawn([...command], { cwd: directory, env, stderr: "ignore" });
  const [out, code] = await Promise.all([child.stdout.text(), child.exited]);
  const files = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => `${name} ${readFileSync(join(parentPath, name)).length}`);
  return { code, out, files: files.sort() };
}

let programsPath: string | undefined;

function programs(): string {
  if (programsPath !== undefined) return programsPath;
  const healthy = '#!/bin/sh\n[ -p /dev/stdin ] && cat\necho "etcd-${0##*/}"\n';
  const stubs = Object.fromEntries(PROGRAMS.split(" ").map((name) => [name, healthy]));
  programsPath = repository.write("programs", stubs);
  writeFileSync(join(programsPath, "broken"), "#!/bin/sh\necho half; exit 3\n");
  writeFileSync(join(programsPath, "date"), "#!/bin/sh\necho today\n");
  for (const name of readdirSync(programsPath)) chmodSync(join(programsPath, name), 0o755);
  return programsPath;
}

type Spec = StoredDefinition["jobs"][number]["spec"];

const commandOnNode = async (spec: Spec): Promise<readonly string[]> =>
  (await withInterpreter({ spec, env: {} } as TaskLaunch, { hasSandbox: false })).spec.command;

test("at most two of 82 correct jobs are rejected, and no check warns of the others", () => {
  expect(Object.keys(correct)).toHaveLength(82);
  expect([...applied.rejected].slice(2)).toEqual([]);
  expect(applied.err.match(/^(?:warning|hint): .*\[(?!no-node)[a-z-]+\]$/gm)).toBeNull();
});

test("each correct job is stored with the times and the zone that it was written with", () => {
  for (const { name, when, timezone } of applied.stored) {
    const { cron, timezone: written = "UTC" } = correct[name] ?? {};
    const times = when.kind === "cron" ? when.cron : undefined;

    expect<unknown>([name, times, timezone]).toEqual([name, cron, written]);
  }
});

test("each correct script has the result that its shell alone gives it", async () => {
  const steps = applied.stored.flatMap(({ jobs }) => jobs);
  const compared: string[] = [];
  for (const { name, spec } of steps) {
    const command = await commandOnNode(spec);
    if (Bun.deepEquals(command, spec.command)) continue;
    const script = scriptOf(spec.command) ?? "";
    const expected = await resultOf([script.startsWith("#!") ? "bash" : "sh", "-ec", script]);

    expect([name, await resultOf(command)]).toEqual([name, expected]);
    if (expected.code === 0) compared.push(name.slice(0, 3));
  }
  expect(compared).toEqual(expect.arrayContaining(["k01", "k09", "k10", "b06", "b09", "b10"]));
});

test("each mistake is rejected by its check, or fails its run", async () => {
  const mistakes = schedulesIn(read("mistakes.yaml"));

  const { rejected, stored } = await apply(mistakes);

  const checks = Object.keys(mistakes).filter((name) => !name.startsWith("pipe-"));
  expect(Object.fromEntries(rejected)).toEqual(
    Object.fromEntries(checks.map((name) => [name, name.replace(/-[a-z]+$/, "")])),
  );
  for (const { name, spec } of stored.flatMap(({ jobs }) => jobs)) {
    expect([name, (await resultOf(await commandOnNode(spec))).code]).toEqual([name, 3]);
  }
});
