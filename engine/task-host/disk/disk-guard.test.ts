import { afterEach, beforeEach, expect, setSystemTime, test } from "bun:test";
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  rmSync,
  unlinkSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { overrideLimits } from "../../model/limits.ts";
import { DEPTH_MAX } from "../files/job-directory.ts";
import { DiskGuard, type GuardedTask } from "./disk-guard.ts";

const MIB = 1024 * 1024;
const LARGE = Buffer.alloc(65 * MIB, 1);
const MIN_FREE = 1_000 * MIB;

let root: string;
let idle: Bun.Subprocess;
const cancels: (() => void)[] = [];

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-guard-"));
  idle = Bun.spawn(["sleep", "600"]);
});
afterEach(() => {
  for (const cancel of cancels.splice(0)) cancel();
  idle.kill();
  rmSync(root, { recursive: true, force: true });
});

function write(path: string, data: Buffer = LARGE): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), data);
}

/** A guard on a disk whose free space the test sets, in multiples of `min-free`. */
function createGuard() {
  const stops: string[] = [];
  let level = 10;
  let onRead = (): void => undefined;
  const freeBytes = (): number => {
    onRead();
    return level * MIN_FREE;
  };
  const guard = new DiskGuard({
    directory: root,
    settings: { minFreeBytes: MIN_FREE },
    freeBytes,
    pollMillis: 1,
  });
  const watch = (id: string, change: Partial<GuardedTask> = {}): void => {
    const directory = join(root, id);
    const task: GuardedTask = {
      id,
      directory,
      outputDirectory: join(directory, "output"),
      externalDirectory: undefined,
      cacheDirectory: undefined,
      startedAt: 0,
      processes: () => [idle.pid],
      stop: async (cause) => void stops.push(`${id} ${cause}`),
      ...change,
    };
    cancels.push(guard.watch(task));
  };
  /** Returns the stops after the guard has read this level often enough for two steps. */
  const at = async (wanted: number): Promise<readonly string[]> => {
    level = wanted;
    for (let i = 0; i < 8; i++) {
      await new Promise<void>((resolve) => {
        onRead = resolve;
      });
    }
    return stops.splice(0);
  };
  // The guard polls only while it has a task.
  watch("idle");
  return { watch, at };
}

test("stops the task that has grown since space became scarce, and not a larger one", async () => {
  const { watch, at } = createGuard();
  for (const id of ["large", "growing"]) watch(id);
  write("large/upload/a");
  await at(10);
  await at(1.9);

  write("growing/tmp/a");
  write("large/output/stdout");

  expect([await at(1.1), await at(0.9)]).toEqual([[], ["growing grown"]]);
});

test("after a sudden fall, counts what a task has created, but not what was unpacked for it", async () => {
  const { watch, at } = createGuard();
  write("unpacked/upload/a");
  watch("unpacked", { startedAt: Date.now() + 1_000 });
  watch("writer");
  await at(10);

  write("writer/work/a");

  expect(await at(0.9)).toEqual(["writer grown"]);
});

test("after a sudden fall, spares a task that has not written since space was ample", async () => {
  const { watch, at } = createGuard();
  watch("resting");
  write("resting/work/a");
  setSystemTime(Date.now() + 60_000);
  cancels.push(() => setSystemTime());
  await at(10);

  expect(await at(0.9)).toEqual([]);
});

/** Leaves a large file without a name in the /tmp of "spill". Returns the processes that hold it. */
function spill(): () => readonly number[] {
  write("spill/tmp/a", Buffer.alloc(0));
  const fd = openSync(join(root, "spill/tmp/a"), "w");
  cancels.push(() => closeSync(fd));
  unlinkSync(join(root, "spill/tmp/a"));
  writeSync(fd, LARGE);
  return () => [process.pid, process.pid];
}

test("counts an open file without a name", async () => {
  const { watch, at } = createGuard();

  watch("spill", { processes: spill() });

  expect(await at(0.9)).toEqual(["spill grown"]);
});

test.each([
  [66, []],
  [64, ["spill tmp"]],
])("counts that file once against a limit of %d MiB on /tmp", async (limitMib, expected) => {
  using _limits = overrideLimits({ diskTmpBytes: limitMib * MIB });
  const { watch, at } = createGuard();
  watch("spill", { processes: spill() });
  // The guard goes on polling while it measures each /tmp in turn. The next task shows the end.
  const nextMeasured = Promise.withResolvers<void>();
  const processes = (): readonly number[] => {
    nextMeasured.resolve();
    return [idle.pid];
  };
  write("next/tmp/a", Buffer.alloc(0));
  watch("next", { processes });
  await at(10);

  const stops = await at(9);
  await nextMeasured.promise;

  expect([...stops, ...(await at(9))]).toEqual(expected);
});

test("stops a task that fills user-cache early, and not an idle one with the same cache", async () => {
  const { watch, at } = createGuard();
  const cacheDirectory = join(root, "cache");
  watch("reader", { cacheDirectory, processes: () => [reader.pid] });
  watch("installer", { cacheDirectory, processes: () => [process.pid] });
  const reader = Bun.spawn(["sh", "-c", "echo ready; exec sleep 600"]);
  cancels.push(() => reader.kill());
  await reader.stdout.getReader().read();
  await at(1.6);

  write("cache/package");

  expect([await at(1.6), await at(1.4)]).toEqual([[], ["installer cache"]]);
});

test("stops the tasks that it cannot measure only on a full disk, newest first", async () => {
  const { watch, at } = createGuard();
  mkdirSync(join(root, "deep/tmp", "a/".repeat(DEPTH_MAX + 1)), { recursive: true });
  watch("deep");
  watch("remote", { processes: () => [] });

  expect([await at(0.3), await at(0.2)]).toEqual([[], ["remote opaque", "deep opaque"]]);
});
