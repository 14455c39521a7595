import { expect, spyOn, test } from "bun:test";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AttemptId } from "../../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { EMPTY_SANDBOX, type Mount, type TaskLaunch } from "../task-driver.ts";
import { plainSandbox } from "./plain.ts";
import { unsupportedOption } from "./unsupported-options.ts";

const launch = (spec: Partial<JobSpec>, ...targets: readonly string[]): TaskLaunch => ({
  attemptId: "testtesttest.1" as AttemptId,
  fence: 1,
  clusterId: "c",
  directory: "/",
  env: {},
  spec: { ...SPEC_DEFAULTS, name: "", command: ["x"], image: "", env: {}, labels: {}, ...spec },
  onOutput: () => undefined,
  ...EMPTY_SANDBOX,
  mounts: targets.map((target) => ({ source: "/srv", target, readOnly: true })),
});

test("a sandbox without special options is supported", () => {
  expect(
    unsupportedOption(launch({ user: "1000:1000" }, "/data", "/data2", "/etc/app/conf")),
  ).toBeNull();
});

test.each([
  ["devices", launch({ devices: ["/dev/fuse"] })],
  ["GPUs", launch({ gpus: "all" })],
  ["the name alice", launch({ user: "alice" })],
  ["/usr/bin", launch({}, "/data", "//usr/./bin/")],
  ["/etc/ld.so.preload", launch({}, "/etc/ld.so.preload")],
])("%s is rejected by name, with a remedy", (name, requested) => {
  expect(unsupportedOption(requested)).toContain(name);
  expect(unsupportedOption(requested)).toContain("--");
});

test.skipIf(process.getuid?.() !== 0)("root mounts nothing in a job's directory", () => {
  expect(unsupportedOption(launch({}, "/data/in", "/data"))).toContain(
    "/data/in is inside another mounted directory",
  );
});

test.each([
  ["directories", launch({}, "/data")],
  ["network", launch({ network: "bridge" })],
  ["/tmp", launch({ tmpBytes: 1024 ** 2 })],
])("%s is rejected without a sandbox", (name, requested) => {
  const entry = plainSandbox().enter(requested);

  expect(entry).toMatchObject({ ok: false, error: expect.stringContaining(name) });
});

test("a non-root sandbox mounts nothing through a present or possible link", () => {
  const source = mkdtempSync(join(tmpdir(), "nl-nested-"));
  symlinkSync("/elsewhere", join(source, "link"));
  const getuid = spyOn(process, "getuid").mockReturnValue(1234);
  const mountError = (target: string, outer: Partial<Mount> = {}) => {
    const inner = { source: "/srv", target, readOnly: true };
    const mounts = [{ source, target: "/work", readOnly: false, ...outer }, inner];
    return unsupportedOption({ ...launch({}), mounts }) !== null;
  };

  const errors = [
    mountError("/work/link/x"),
    mountError("/work/link"),
    mountError("/work/x", { isShared: true }),
    mountError("/work/x"),
  ];
  getuid.mockRestore();
  rmSync(source, { recursive: true });

  expect(errors).toEqual([true, true, true, false]);
});

test("root's sandbox takes no file that selects libraries for the programs that set it up", () => {
  const getuid = spyOn(process, "getuid").mockReturnValue(0);

  const errors = ["/etc/nsswitch.conf", "/etc/alternatives"].map((path) =>
    unsupportedOption(launch({}, path)),
  );
  getuid.mockRestore();

  for (const error of errors) expect(error).toContain("is a system directory");
});
