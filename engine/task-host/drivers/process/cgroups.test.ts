import { afterEach, beforeEach, expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Cgroups } from "./cgroups.ts";

/** Ordinary directories replace the kernel's, so only the written files can be checked. */

let root = "";
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-cgroups-"));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

const resources = { cpuMillis: 500, memoryBytes: 64 * 1024 * 1024, pids: 10 };
const read = (...path: readonly string[]) => readFileSync(join(root, ...path), "utf8");

test("version 2: delegates the controllers and sets all limits in one directory", () => {
  writeFileSync(join(root, "cgroup.controllers"), "cpu memory pids");

  const task = Cgroups.open("h1", root)?.create("j.1", resources);

  for (const level of ["", "nl", "nl/h1"]) {
    expect(read(level, "cgroup.subtree_control")).toBe("+memory +cpu +pids");
  }
  const segments = ["nl", "h1", "j.1"];
  expect(read(...segments, "memory.max")).toBe("67108864");
  expect(read(...segments, "memory.oom.group")).toBe("1");
  expect(read(...segments, "cpu.max")).toBe("50000 100000");
  expect(read(...segments, "pids.max")).toBe("14");
  expect(task?.joinFiles).toEqual([join(root, ...segments, "cgroup.procs")]);
});

test("version 2: without a memory limit, a kill for memory spares the other processes", () => {
  writeFileSync(join(root, "cgroup.controllers"), "cpu memory pids");

  Cgroups.open("h1", root)?.create("j.1", { ...resources, memoryBytes: Number.POSITIVE_INFINITY });

  expect(read("nl", "h1", "j.1", "memory.oom.group")).toBe("0");
});

test("version 2: without the CPU controller, the other limits are set", () => {
  writeFileSync(join(root, "cgroup.controllers"), "cpuset memory pids\n");

  const cgroups = Cgroups.open("h1", root);
  cgroups?.create("j.1", resources);

  expect(cgroups?.limits).toEqual(["memory", "pids"]);
  expect(read("cgroup.subtree_control")).toBe("+memory +pids");
  expect(read("nl", "h1", "j.1", "memory.max")).toBe("67108864");
  expect(fs.existsSync(join(root, "nl", "h1", "j.1", "cpu.max"))).toBe(false);
});

test("version 2: reads the kernel's counters", () => {
  writeFileSync(join(root, "cgroup.controllers"), "cpu memory pids");
  const task = Cgroups.open("h1", root)?.create("j.1", resources);
  const segments = join(root, "nl", "h1", "j.1");
  writeFileSync(join(segments, "memory.events"), "low 0\nmax 3\noom 1\noom_kill 2\n");
  writeFileSync(join(segments, "cgroup.procs"), "12\n13\n");

  expect(task?.oomKills()).toBe(2);
  expect(task?.metered?.paths).toEqual({ kind: "v2", directory: segments });
  expect(task?.processes()).toEqual([12, 13]);
});

test("version 1: limits each controller in its own hierarchy", () => {
  for (const name of ["memory", "cpu", "pids"]) {
    mkdirSync(join(root, name));
    writeFileSync(join(root, name, "cgroup.procs"), "");
  }

  const task = Cgroups.open("h1", root)?.create("j.1", resources);

  expect(read("memory", "nl", "h1", "j.1", "memory.limit_in_bytes")).toBe("67108864");
  expect(read("cpu", "nl", "h1", "j.1", "cpu.cfs_quota_us")).toBe("50000");
  expect(read("pids", "nl", "h1", "j.1", "pids.max")).toBe("14");
  expect(task?.joinFiles).toHaveLength(3);
});

test("reports that no limits apply without controllers", () => {
  expect(Cgroups.open("h1", root)).toBeNull();
});

test("the host's own cgroup is not mistaken for a task's", async () => {
  writeFileSync(join(root, "cgroup.controllers"), "cpu memory pids");
  const cgroups = Cgroups.open("h1", root);
  cgroups?.create("j.1", resources);
  mkdirSync(join(root, "nl", "h1", "host"));

  expect(await cgroups?.names()).toEqual(["j.1"]);
});

const WEIGHTS = [
  ["2", ["cgroup.controllers"], "nl/cpu.weight", 100],
  ["1", ["memory", "cpu", "pids"].map((name) => `${name}/cgroup.procs`), "cpu/nl/cpu.shares", 1024],
] as const;

test.each(WEIGHTS)(
  "version %s: all jobs together get the default weight for each core, unless it was changed",
  async (_version, files, weightFile, standard) => {
    for (const file of files) await Bun.write(join(root, file), "");
    const weightAfter = async (before: number, cores: number): Promise<number> => {
      await Bun.write(join(root, weightFile), `${before}\n`);
      Cgroups.open("h1", root, cores);
      return Number(read(weightFile));
    };

    expect(await weightAfter(standard, 8)).toBe(8 * standard);
    expect(await weightAfter(standard, 384)).toBe(100 * standard);
    expect(await weightAfter(50, 8)).toBe(50);
  },
);

test("limits still apply if the weight cannot be raised", async () => {
  const [, files, weightFile, standard] = WEIGHTS[1];
  for (const file of files) await Bun.write(join(root, file), "");
  await Bun.write(join(root, weightFile), `${standard}\n`);
  const write = spyOn(fs, "writeFileSync").mockImplementation(() => {
    throw new Error("EACCES");
  });

  const cgroups = Cgroups.open("h1", root, 8);
  write.mockRestore();

  expect(cgroups?.limits).toEqual(["memory", "cpu", "pids"]);
});
