import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AttemptId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { EMPTY_SANDBOX, type TaskLaunch } from "../drivers/task-driver.ts";
import { withInterpreter } from "./script-command.ts";

const attemptId = `testscript.${process.pid}` as AttemptId;
const onlySh = mkdtempSync(join(tmpdir(), "nl-path-"));
symlinkSync("/bin/sh", join(onlySh, "sh"));
afterAll(() => {
  for (const path of [onlySh, `/tmp/nl-task-${attemptId}`])
    rmSync(path, { recursive: true, force: true });
});

const launchFor = (command: readonly string[]): TaskLaunch => ({
  attemptId,
  fence: 1,
  clusterId: "c",
  directory: "",
  env: {},
  spec: { ...SPEC_DEFAULTS, name: "", command, image: "", env: {}, labels: {} },
  onOutput: () => undefined,
  ...EMPTY_SANDBOX,
});

function run(script: string, path = "/usr/bin:/bin") {
  const notes: string[] = [];
  const options = { hasSandbox: false, onNote: (note: string) => void notes.push(note) };
  const { spec, onOutput } = withInterpreter(launchFor(["sh", "-ec", script]), options);
  const { exitCode, stdout, stderr } = Bun.spawnSync([...spec.command], {
    env: { PATH: path, NL_JOB_ID: "testscript", NL_ATTEMPT: `${process.pid}` },
    stdin: Buffer.from("input"),
  });
  void onOutput("stderr", stderr);
  return { exitCode, stdout: stdout.toString(), notes };
}

test.each([
  "#!/bin/bash",
  "#! /bin/bash -",
  "#!/bin/bash\r",
  "#!/bin/bash # for braces",
  "#!/elsewhere/bash",
  "#!/usr/bin/env bash",
  "#!/usr/bin/env -S A=1 bash --norc -u",
])("%j runs the script in bash, with -e", (line) => {
  const ran = run(`${line}\necho {1..3} $#; false; echo unreached`);

  expect(ran).toEqual({ exitCode: 1, stdout: "1 2 3 0\n", notes: [] });
});

test("the options of the shell apply", () => {
  expect(run("#!/bin/bash -uo pipefail\nfalse | true").exitCode).toBe(1);
});

test("sh replaces a missing shell, with a note", () => {
  expect(run("#!/usr/bin/env bash\necho ran; false; echo unreached", onlySh)).toEqual({
    exitCode: 1,
    stdout: "ran\n",
    notes: ["sh ran the script, because bash of its #! line is not installed"],
  });
});

test.each(["#!/usr/bin/perl -w", "#!/usr/bin/env perl -w", "#!/usr/bin/env -S perl -w"])(
  "%j gets the input, no arguments, and a script that its children can read",
  (line) => {
    const ran = run(`${line}\nprint <STDIN>, 0 + @ARGV, $^W, \`head -c 2 $0\`; exit 3`);

    expect(ran).toEqual({ exitCode: 3, stdout: "input01#!", notes: [] });
  },
);

test("a missing interpreter that is no shell fails the job", () => {
  expect(run("#!/no/such/python\necho ran")).toMatchObject({ exitCode: 127, stdout: "" });
});

test.each([
  [["sh", "-ec", "echo\n#!/bin/bash"]],
  [["sh", "-ec", "#!\necho"]],
  [["sh", "-c", "#!/bin/bash\necho"]],
  [["sh", "-ec", "#!/bin/bash\necho", "name"]],
])("%j runs as it is", (command) => {
  const launch = launchFor(command);

  expect(withInterpreter(launch, { hasSandbox: true, onNote: () => undefined })).toBe(launch);
});
