import { afterEach, beforeEach, expect, test } from "bun:test";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { plainSpec } from "../../documents/jobs/plain-spec.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NOT_MEASURED } from "../../model/usage/measured-use.ts";
import { TaskOutput } from "../output/task-output.ts";
import { failureHint } from "./failure-hint.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-hint-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

type Run = Partial<JobSpec> & {
  readonly end?: "exited" | "timeout";
  readonly exitCode?: number;
  readonly signal?: string;
  readonly uid?: number;
  readonly exit?: Parameters<typeof failureHint>[0]["exit"];
};

async function hintFor(
  printed: string,
  { end = "exited", exitCode = 2, signal = "", uid, exit = {}, ...fields }: Run,
): Promise<string> {
  const output = new TaskOutput(mkdtempSync(join(directory, "output")), { keepBytes: 1024 });
  await output.write("stderr", Buffer.from(`${printed}\n`));
  const spec = { ...plainSpec(["x"]), workdir: "/work", ...fields };
  const mounts = [{ source: directory, target: "/work", readOnly: false }];
  const hint = await failureHint({
    spec,
    driver: spec.here === "" ? "bubblewrap" : "plain",
    outcome: { end, exitCode, signal, detail: "still running", ...NOT_MEASURED },
    exit,
    output,
    sandbox: { spec, mounts, uid: uid ?? process.getuid?.() ?? 0 },
  });
  output.complete();
  return hint;
}

const PIDS = "the job is limited to 128 processes and threads: raise the limit with --pids N";
const TMP = "/tmp is limited to 64Mi: raise the limit with --tmp SIZE";
const SHM = "/dev/shm is limited to 64Mi: raise the limit with --shm SIZE";
const FULL = "No space left on device";
const volumes = [{ source: "data", target: "/data", readOnly: false }];

test.each<[string, Run, string]>([
  [
    "touch: /a: Read-only file system",
    {},
    "a job can write only to /tmp and its volumes: use --tmp SIZE or --volume SOURCE:DIR",
  ],
  ["sh: 0: Cannot fork", {}, PIDS],
  ["sh: can't fork: Resource temporarily unavailable", {}, PIDS],
  ["bash: fork: retry: Resource temporarily unavailable", {}, PIDS],
  ["RuntimeError: can't start new thread", {}, PIDS],
  ["Cannot fork", { here: "/home/alice" }, ""],
  [`dd: ${FULL}`, {}, `${TMP}; ${SHM}`],
  [FULL, { tmpBytes: 2 ** 30 }, `/tmp is limited to 1Gi: raise the limit with --tmp SIZE; ${SHM}`],
  [`</torch_1>: ${FULL}`, { exit: { hasFilledShm: true } }, SHM],
  [`/dev/shm/x: ${FULL}`, { exit: { hasFilledTmp: true } }, TMP],
  [`/dev/shm/x: ${FULL}`, {}, expect.stringContaining("--shm SIZE")],
  ["", { signal: "SIGBUS" }, expect.stringContaining(SHM)],
  ["worker (pid 9) is killed by signal: Bus error.", {}, expect.stringContaining(SHM)],
  [`/data/x: ${FULL}`, { volumes }, ""],
  [FULL, { here: "/home/alice" }, ""],
  ["Temporary failure in name resolution", {}, "the job had no network: use --network bridge"],
  ["[Errno 111] Connection refused", {}, expect.stringContaining("--network host")],
  ["Network is unreachable", { exitCode: 0 }, ""],
  ["bad address", { network: "bridge" }, ""],
  ["OSError: [Errno 24] Too many open files", {}, expect.stringContaining("ulimit -n")],
  ["EMFILE", { here: "/home/alice" }, expect.stringContaining("ulimit -n")],
  ["Too many open files in system", {}, ""],
  ["", { end: "timeout", exit: { hasHitPids: true } }, `still running; ${PIDS}`],
  ["Connection refused", { end: "timeout" }, ""],
  [
    "ERROR: Could not find a version of dbt (from versions: none)",
    {},
    expect.stringContaining("--network"),
  ],
  ["sh: 1: uv: not found", { exitCode: 127 }, expect.stringContaining("nl help python")],
  [
    "unable to open image `a.png': No such file or directory",
    {},
    expect.stringContaining("--upload"),
  ],
  ["cat: a.csv: No such file or directory", { upload: "a" }, expect.stringContaining(".gitignore")],
  ["no such table", {}, ""],
  [
    "unshare: unshare failed: Operation not permitted",
    {},
    expect.stringContaining("new namespaces"),
  ],
  [
    "io_uring_setup: Operation not permitted",
    {},
    expect.stringContaining("filter denies io_uring"),
  ],
  ["io_uring_setup: Operation not permitted", { here: "/home/alice" }, ""],
  ["chown: Operation not permitted", {}, ""],
  ["Bad system call", {}, expect.stringContaining("32-bit programs")],
  ["[Errno 97] Address family not supported by protocol", {}, expect.stringContaining("socket")],
  ["socket() [::]:80 failed (97: Address family not supported by protocol)", {}, ""],
  ["cat: /etc/shells: No such file or directory", {}, expect.stringContaining("--sandbox-etc")],
  ["java.nio.file.NoSuchFileException: /etc/shells", {}, expect.stringContaining("--sandbox-etc")],
  ["cat: /etc/nowhere: No such file or directory", {}, ""],
  ["cat: data/etc/shells: No such file or directory", {}, expect.stringContaining("--upload")],
  ["alice not found in /etc/passwd", {}, ""],
])("the hint for %p with %j", async (printed, run, hint) => {
  expect(await hintFor(printed, run)).toEqual(hint);
});

test("names a chain of links that leaves the sandbox, but no link that stays inside", async () => {
  mkdirSync(join(directory, "bin"));
  symlinkSync("python3", join(directory, "bin/python"));
  symlinkSync("/home/alice/.pyenv/python3", join(directory, "bin/python3"));
  symlinkSync("../data", join(directory, "data"));
  symlinkSync("missing", join(directory, "inside"));
  symlinkSync("loop", join(directory, "loop"));

  expect(await hintFor("nl: 6: exec: bin/python: not found", {})).toBe(
    "bin/python links to /home/alice/.pyenv/python3, which is outside the sandbox: use --here, or mount it with --volume",
  );
  expect(await hintFor("No such file or directory: 'data/a.csv'", {})).toStartWith(
    "data/a.csv links to /data/a.csv,",
  );
  expect(await hintFor("inside loop /etc/other: not found", {})).toBe("");
});

test("does not reveal a link in a directory that the job's user cannot enter", async () => {
  symlinkSync("/secret", join(directory, "link"));

  expect(await hintFor("link: not found", { uid: 54_321 })).toBe("");
});

test("names the interpreter of a script if it is outside the sandbox", async () => {
  const script = (name: string, line: string) => writeFileSync(join(directory, name), `${line}\n`);
  symlinkSync("/home/alice/.pyenv/python3", join(directory, "python"));
  script("report", "#! /work/python -u");
  script("pytest", "#!/home/alice/.venv/bin/python");
  script("build", "#!/bin/sh");

  expect(await hintFor("nl: 9: exec: ./report: not found", {})).toStartWith(
    "./report needs /work/python, which links to /home/alice/.pyenv/python3, outside the sandbox:",
  );
  expect(await hintFor("[FATAL tini (7)] exec ./pytest failed: No such file", {})).toStartWith(
    "./pytest needs /home/alice/.venv/bin/python, which is outside the sandbox: use --here",
  );
  expect(
    await hintFor("env: 'python': No such file", { workdir: "/", env: { PATH: "/work" } }),
  ).toStartWith("python links to /home/alice/.pyenv/python3,");
  expect(await hintFor("./build: 3: make: not found", {})).toBe("");
});

test("does not reveal the first line of a script that the job's user cannot read", async () => {
  chmodSync(directory, 0o755);
  writeFileSync(join(directory, "private"), "#!/secret\n", { mode: 0o600 });

  expect(await hintFor("./private: not found", { uid: 54_321 })).toBe("");
});

test.each<[Run, string]>([
  [{ exit: { hasHitPids: true } }, PIDS],
  [{ exit: { hasHitPids: true }, exitCode: 0 }, ""],
  [{ exit: { hasFilledTmp: true } }, TMP],
  [{ exit: { hasFilledShm: true } }, SHM],
])("the hint for a silent job with %j", async (run, hint) => {
  expect(await hintFor("", run)).toBe(hint);
});
