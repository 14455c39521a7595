import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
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
  readonly isConfined?: boolean;
  readonly exit?: Parameters<typeof failureHint>[0]["exit"];
};

async function hintFor(
  printed: string,
  { end = "exited", exitCode = 2, exit = {}, isConfined, ...fields }: Run,
): Promise<string> {
  const output = new TaskOutput(mkdtempSync(join(directory, "output")), { keepBytes: 1024 });
  await output.write("stderr", Buffer.from(`${printed}\n`));
  const spec = { ...plainSpec(["x"]), workdir: "/work", ...fields };
  const mounts = [{ source: directory, target: "/work", readOnly: false }];
  const sandbox = isConfined ? "landlock" : "bubblewrap";
  const hint = await failureHint({
    spec,
    driver: spec.image !== "" ? "docker" : spec.here === "" ? sandbox : "plain",
    outcome: { end, exitCode, signal: "", detail: "still running", ...NOT_MEASURED },
    exit,
    output,
    mounts,
  });
  output.complete();
  return hint;
}

const PIDS = "the job is limited to 128 processes and threads: raise the limit with --pids N";
const TMP = "/tmp is limited to 64Mi: raise the limit with --tmp SIZE";
const SHM = "/dev/shm is limited to 64Mi: raise the limit with --shm SIZE";
const INPUT =
  "standard input was not passed to the job: to pass it, use nl run -i or --stdin FILE; for an empty one, add </dev/null";
const FULL = "No space left on device";
const volumes = [{ source: "data", target: "/data", readOnly: false }];

test.each<[string, Run, string]>([
  ["sh: 0: Cannot fork", {}, PIDS],
  ["1 test failed", { isConfined: true }, ""],
  ["rm: /home/a/x: Permission denied", { isConfined: true }, expect.stringContaining("--here")],
  ["OSError: Function not implemented", { isConfined: true }, expect.stringContaining("doctor")],
  ["curl: (6) Could not resolve host", { isConfined: true }, expect.stringContaining("--network")],
  ["curl: (7) Failed to connect to db", { isConfined: true }, expect.stringContaining("--network")],
  ["Connection refused", { isConfined: true, network: "host" }, ""],
  ["cat: a: No such file or directory", { isConfined: true }, expect.stringContaining("--upload")],
  ["wc: -: Bad file descriptor", { lacksInput: true, here: "/" }, INPUT],
  ["", { lacksInput: true, command: ["sh", "-ec", "read x"] }, INPUT],
  ["wc: -: Bad file descriptor", {}, ""],
  ["1 test failed", { lacksInput: true }, ""],
  ["sh: can't fork: Resource temporarily unavailable", {}, PIDS],
  ["bash: fork: retry: Resource temporarily unavailable", {}, PIDS],
  ["RuntimeError: can't start new thread", {}, PIDS],
  ["Cannot fork", { here: "/home/alice" }, ""],
  [`dd: ${FULL}`, {}, `${TMP}; ${SHM}`],
  [FULL, { tmpBytes: 2 ** 30 }, `/tmp is limited to 1Gi: raise the limit with --tmp SIZE; ${SHM}`],
  [`</torch_1>: ${FULL}`, { exit: { hasFilledShm: true } }, SHM],
  [`/dev/shm/x: ${FULL}`, { exit: { hasFilledTmp: true } }, TMP],
  [`/dev/shm/x: ${FULL}`, {}, expect.stringContaining("--shm SIZE")],
  [`/data/x: ${FULL}`, { volumes }, ""],
  [FULL, { here: "/home/alice" }, ""],
  ["Temporary failure in name resolution", {}, "the job had no network: use --network bridge"],
  ["[Errno 111] Connection refused", {}, expect.stringContaining("--network host")],
  ["Network is unreachable", { exitCode: 0 }, ""],
  ["bad address", { network: "bridge" }, ""],
  ["", { end: "timeout", exit: { hasHitPids: true } }, `still running; ${PIDS}`],
  ["Connection refused", { end: "timeout" }, ""],
  [
    "ERROR: Could not find a version of dbt (from versions: none)",
    {},
    expect.stringContaining("--network"),
  ],
  [
    "unable to open image `a.png': No such file or directory",
    {},
    expect.stringContaining("--upload"),
  ],
  ["cat: a.csv: No such file or directory", { upload: "a" }, expect.stringContaining(".gitignore")],
  [
    "mkdir: /app: Read-only file system",
    { image: "a" },
    expect.stringContaining("/tmp or a volume"),
  ],
  [
    "touch: /data/a: Read-only file system",
    { image: "a", volumes: [{ source: "/srv", target: "/data", readOnly: true }] },
    "",
  ],
  ["no such table", {}, ""],
  ["cat: /etc/nowhere: No such file or directory", {}, ""],
  ["cat: data/etc/shells: No such file or directory", {}, expect.stringContaining("--upload")],
])("the hint for %p with %j", async (printed, run, hint) => {
  expect(await hintFor(printed, run)).toEqual(hint);
});

test.each<[Run, string]>([
  [{ exit: { hasHitPids: true } }, PIDS],
  [{ exit: { hasHitPids: true }, exitCode: 0 }, ""],
  [{ exit: { hasFilledTmp: true } }, TMP],
  [{ exit: { hasFilledShm: true } }, SHM],
])("the hint for a silent job with %j", async (run, hint) => {
  expect(await hintFor("", run)).toBe(hint);
});
