import { expect, test } from "bun:test";
import { existsSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { AttemptId } from "../../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../../model/job-fields/spec-defaults.ts";
import { EMPTY_SANDBOX, type TaskLaunch } from "../task-driver.ts";
import { plainSandbox } from "./plain.ts";
import { PrivateDirectories } from "./private-directories.ts";
import { ProcessDriver } from "./process-driver.ts";

const ATTEMPT = `private${process.pid}.1` as AttemptId;

/** As stored in the jobs and schedules of version 1.0.0. */
const RELEASED_RUNNER = `nl_directory="/tmp/nl-task-$NL_JOB_ID.$NL_ATTEMPT" nl_script="/tmp/nl-task-$NL_JOB_ID.$NL_ATTEMPT/.nl-script"
mkdir -m 700 "$nl_directory" 2>/dev/null || { [ -O "$nl_directory" ] && [ ! -L "$nl_directory" ]; } || exit 126
printf %s "$1" >"$nl_script"; exec sh "$nl_script"`;

/** Runs a script on a new host, always as the same attempt. */
async function run(script: string) {
  const directory = mkdtempSync(join(tmpdir(), "nl-private-"));
  const sandbox = plainSandbox();
  const driver = new ProcessDriver({ sandbox, cgroups: null, hostDirectory: directory });
  const command = ["sh", "-c", RELEASED_RUNNER, "nl", `printf %s "$0"; ${script}`];
  const notes: string[] = [];
  let path = "";
  const launch: TaskLaunch = {
    ...EMPTY_SANDBOX,
    attemptId: ATTEMPT,
    fence: 1,
    clusterId: "",
    directory,
    spec: { ...SPEC_DEFAULTS, name: "", command, image: "", env: {}, labels: {} },
    env: { NL_JOB_ID: `private${process.pid}`, NL_ATTEMPT: "1", NL_FENCE: "1" },
    onNote: (note) => void notes.push(note),
    onOutput(_, bytes) {
      path += Buffer.from(bytes).toString();
    },
  };
  const { signal } = new AbortController();
  const started = await driver.start(launch, { mayStart: () => true, signal });
  if (started.ok) await started.value.exited;
  const mode = statSync(dirname(path)).mode & 0o777;
  await driver.remove(ATTEMPT);
  rmSync(directory, { recursive: true });
  return { directory: dirname(path), mode, notes };
}

test("the same attempt of two clusters has two private directories, which are removed", async () => {
  const readOnly = 'cd "$(dirname "$0")"; mkdir -p kept/inner; chmod 500 kept';

  const [one, other] = [await run(readOnly), await run("true")];

  expect(one.directory).not.toBe(other.directory);
  expect(one).toMatchObject({ mode: 0o700, notes: [] });
  expect([one.directory, other.directory].filter(existsSync)).toEqual([]);
});

test("a step that srun has rejected leaves a note", async () => {
  const { notes } = await run('touch "$(dirname "$0")/rejected-step"');

  expect(notes).toEqual([expect.stringContaining("srun rejected a step")]);
});

test("a host removes the directories of its crashed predecessor, and no others", async () => {
  const keys = ["own", "own", "other"].map((key) => `${key}${process.pid}`);
  const hosts = keys.map((key) => new PrivateDirectories(key));
  for (const host of hosts) host.create(ATTEMPT, undefined);

  await hosts[1]?.sweep();

  expect(hosts.map((host) => existsSync(host.pathOf(ATTEMPT)))).toEqual([false, true, true]);
  for (const host of hosts) await host.remove(ATTEMPT);
});

test("the socket of Python's multiprocessing fits in the TMPDIR of any attempt", () => {
  const path = new PrivateDirectories("k".repeat(13)).pathOf(`${"j".repeat(32)}.1` as AttemptId);

  expect(`${path}/tmp/pymp-12345678/listener-12345678`.length).toBeLessThan(108);
});
