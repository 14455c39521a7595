import { afterAll, describe, expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type Dockerode from "dockerode";
import { specWith } from "../../state/testing/test-cluster.ts";
import * as files from "../../storage/small-files/try-read-file.ts";
import { containerProcesses, meterContainer } from "./container-meter.ts";
import { ElementMeters } from "./element-meters.ts";
import { OpenKernelFiles } from "./kernel-files.ts";
import { meterProcess } from "./process-meter.ts";
import { TreeUsage, treeOf } from "./tree-usage.ts";
import { NO_SAMPLE } from "./usage-sample.ts";

/** The meters on a `/proc` that has the contents of each test. */

const MIB = 2 ** 20;
const root = fs.mkdtempSync(join(tmpdir(), "nl-readings-"));
afterAll(() => fs.rmSync(root, { recursive: true }));

/** A list has the content of each reading in turn, and its last element stays. */
function withKernelFiles(contents: Readonly<Record<string, string | string[]>>) {
  const { tryReadFile } = files;
  return spyOn(files, "tryReadFile").mockImplementation((path) => {
    const content = contents[path];
    if (!Array.isArray(content))
      return content ?? (path.startsWith(root) ? tryReadFile(path) : null);
    return (content.length > 1 ? content.shift() : content[0]) ?? null;
  });
}

function write(contents: Readonly<Record<string, string>>): string {
  const directory = fs.mkdtempSync(join(root, "cgroups-"));
  for (const [name, text] of Object.entries(contents)) {
    fs.mkdirSync(dirname(join(directory, name)), { recursive: true });
    fs.writeFileSync(join(directory, name), text);
  }
  return directory;
}

const { pid } = process;
const CHILDREN = `/proc/${pid}/task/${pid}/children`;
const status = (anonMib: number, fileMib = 0): string =>
  `VmHWM: ${(anonMib + fileMib) * 1024} kB\nRssAnon: ${anonMib * 1024} kB\nRssFile: ${fileMib * 1024} kB\n`;
const share = (mib: number): string => `Pss_Anon: ${mib * 1024} kB\n`;

describe("a tree of processes with a limit of 100 MiB", () => {
  const resources = { ...specWith().resources, memoryBytes: 100 * MIB };

  test.each([
    ["has its resident size within the limit", 40, [10], [80, 80]],
    ["has its shares if the resident size exceeds the limit", 60, [70, 80, 80], [70, 80]],
    ["reads shares above the limit again", 60, [110, 70, 80], [70, 80]],
    ["has its resident size once an excess is proven", 60, [110], [110, 120]],
  ])("%s", (_, residentMib, sharesMib, expected) => {
    using _files = withKernelFiles({
      [CHILDREN]: "7 ",
      [`/proc/${pid}/status`]: status(residentMib),
      "/proc/7/status": status(residentMib),
      "/proc/7/smaps_rollup": sharesMib.map(share),
    });
    const tree = new TreeUsage(specWith({ resources }));

    const samples = [tree.sample(pid), tree.sample(pid)];

    expect(samples.map(({ memoryBytes }) => Number(memoryBytes) / MIB)).toEqual([...expected]);
  });

  test.each([
    [70, 100],
    [71, 71],
  ])("with %d MiB and 30 MiB of mapped files has the peak %d MiB", (anonMib, peakMib) => {
    using _ = withKernelFiles({ [`/proc/${pid}/status`]: status(anonMib, 30) });

    expect(new TreeUsage(specWith({ resources })).sample(pid).peakMemoryBytes / MIB).toBe(peakMib);
  });

  test("has no sample once it has exited", () => {
    using _ = withKernelFiles({});

    expect(new TreeUsage(specWith({ resources })).sample(pid)).toEqual(NO_SAMPLE);
  });
});

test.skipIf(!fs.existsSync(CHILDREN))(
  "a tree has the listed children, and ends even in a cycle",
  () => {
    using _ = withKernelFiles({ [CHILDREN]: ["7 8 ", `${pid} `] });

    expect(treeOf(pid)).toEqual([pid, 7, 8]);
    expect(treeOf(pid)).toHaveLength(1_024);
  },
);

test("a process has the figures of its cgroup at the end, or else those of its tree", () => {
  using _ = withKernelFiles({ [`/proc/${pid}/status`]: status(3) });
  const child = { pid, resourceUsage: () => undefined };
  const start = { spec: specWith(), startedAtMillis: 0 };
  const paths = { kind: "v2", directory: write({ "memory.peak": "9\n" }) } as const;
  const alone = meterProcess(child, null, start);

  expect(alone.live().memoryUsedBytes).toBe(3 * MIB);
  expect(alone.finish().peakMemoryBytes).toBe(3 * MIB);
  expect(meterProcess(child, { paths, isComplete: true }, start).finish().peakMemoryBytes).toBe(9);
});

describe("an element in a cgroup", () => {
  function started(contents: Readonly<Record<string, string>>) {
    const directory = write(contents);
    const meters = new ElementMeters({ paths: { kind: "v2", directory }, isComplete: true });
    fs.writeFileSync(join(directory, "memory.peak"), "9");
    meters.reset();
    const meter = meters.start(specWith(), () => null);
    return { meters, meter, peak: fs.readFileSync(join(directory, "memory.peak"), "utf8") };
  }

  test("starts with a reset peak, and takes a missing CPU time from its starter", () => {
    const { meters, meter, peak } = started({ "memory.peak": "9", "memory.current": "5" });

    expect(peak).toEndWith("0");
    expect(meter.live()).toMatchObject({ memoryUsedBytes: 5, cpuTimeMillis: undefined });
    expect(meter.finish({ cpuTimeMillis: 8, peakMemoryBytes: 0 }).cpuTimeMillis).toBe(8);
    meters.close();
  });

  test.each([
    [{ "memory.peak": "9" }, false],
    [{}, true],
  ])("with the files %j needs frequent samples: %p", (contents, isFrequent) => {
    using timers = spyOn(globalThis, "setTimeout");
    const { meters, meter } = started(contents);
    meter.finish(null);
    meters.close();

    expect(Number(timers.mock.calls[0]?.[1]) < 1_000).toBe(isFrequent);
  });

  test("leaves no file open, also if it reads one after the end", () => {
    using opening = spyOn(fs, "openSync");
    using closing = spyOn(fs, "closeSync");
    const open = (): number => opening.mock.calls.length - closing.mock.calls.length;
    const path = join(write({ counter: "1" }), "counter");
    const kept = new OpenKernelFiles();
    const { meters, meter } = started({ "memory.peak": "9" });
    meter.finish(null);
    const before = open();

    const counts = [
      () => kept.read(path),
      () => kept.close(),
      () => kept.read(path),
      () => meters.close(),
    ].map((step) => {
      step();
      return open() - before;
    });

    expect(counts).toEqual([1, 0, 0, -2]);
  });
});

test("a peak that cannot be reset is not kept open", () => {
  const directory = write({});
  fs.symlinkSync("/dev/full", join(directory, "memory.peak"));
  using closing = spyOn(fs, "closeSync");

  const meters = new ElementMeters({ paths: { kind: "v2", directory }, isComplete: true });

  expect(closing).toHaveBeenCalledTimes(1);
  meters.close();
});

describe("a container outside the default cgroups", () => {
  const CPU = { cpu_usage: { total_usage: 1e6 } };

  /** Its use after two readings, and how often the daemon was asked for its pid. */
  async function measured(cgroup: string, stats: object) {
    using _ = withKernelFiles({ "/proc/7/cgroup": cgroup });
    using _sleep = spyOn(Bun, "sleep").mockResolvedValue(undefined);
    const directory = write({
      "own/c0ffee/cgroup.controllers": "",
      "own/c0ffee/memory.current": "2",
      "other/cgroup.controllers": "",
      "memory/own/c0ffee/memory.usage_in_bytes": "1",
    });
    let inspections = 0;
    const inspect = async () => ({ Id: "c0ffee", State: { Pid: ++inspections > 0 && 7 } });
    const container = { id: "c0ffee", inspect, stats: async () => stats };
    const meter = meterContainer(container as unknown as Dockerode.Container, directory);
    for (const _reading of [1, 2]) {
      meter.sample();
      await new Promise((resolve) => setImmediate(resolve));
    }
    meter.stop();
    const { memoryUsedBytes, cpuTimeMillis } = meter.live();
    return [memoryUsedBytes, cpuTimeMillis, inspections];
  }

  test.each([
    ["0::/own/c0ffee\n", { cpu_stats: CPU }, 2, undefined],
    ["3:pids:/c0ffee\n2:blkio,memory:/own/c0ffee\n", {}, 1, undefined],
    ["0::/other\n", { cpu_stats: CPU, memory_stats: { usage: 3 } }, 3, 1],
    ["0::/other\n", { cpu_stats: CPU }, undefined, 1],
    ["0::/other\n", { memory_stats: { usage: 3 } }, undefined, undefined],
  ])(
    "in %p, with the daemon's %j, uses %p bytes and %p ms",
    async (cgroup, stats, bytes, millis) => {
      expect(await measured(cgroup, stats)).toEqual([bytes, millis, 1]);
    },
  );
});

test("a container has the processes of its cgroup, if that exists", () => {
  const directory = "/sys/fs/cgroup/pids/docker/c0ffee";
  using _exists = spyOn(fs, "existsSync").mockImplementation((path) => path === directory);
  using _files = withKernelFiles({ [`${directory}/cgroup.procs`]: "7\n8\n" });

  expect([containerProcesses("c0ffee"), containerProcesses("other")]).toEqual([[7, 8], []]);
});
