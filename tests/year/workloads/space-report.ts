import { existsSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../cluster/harness/until.ts";
import type { Day } from "../calendar.ts";
import { awaitSuccess, createFile, submit, USER_CACHE, WORLD } from "../jobs.ts";
import { type Appointment, check, type Workload, type Year } from "../year.ts";
import { entriesOf, MIB, usedBytes } from "../year-disk.ts";
import { unpackCacheBytes } from "./outside-program.ts";

type Parts = Readonly<Record<string, number>>;

/** Of the size of the file system. */
const ERROR_MAX = 0.02;
const UNITS = ["B", "KiB", "MiB", "GiB"];
/** Each is larger than the allowed error. */
const HELD_BYTES = { tasks: 12 * MIB, deleted: 14 * MIB, cache: 10 * MIB };
/** The outside program has taken some of the disk, then all of it, and then none. */
const QUIET_DAYS = [2, 12, 15];
const BUSY_DAY = 20;

/** `nl doctor` agrees with the ledger. It starts containers, so it does not run every day. */
export function spaceReport(year: Year): Workload {
  const { cluster } = year;
  let count = 0;
  const compare = async (deletedBytes: number): Promise<void> => {
    const before = measureParts(year, deletedBytes);
    const { stdout } = await cluster.local.nl(["doctor", "-o", "json"]);
    const after = measureParts(year, deletedBytes);
    const findings: readonly Record<string, string>[] = JSON.parse(stdout).findings;
    const detail = findings.find((one) => one["check"] === "space")?.["detail"] ?? "";
    const { size = 0, ...parts } = parseParts(detail);
    const errorBytes = ERROR_MAX * year.disk.sizeBytes;
    const total = Object.values(parts).reduce((a, b) => a + b, 0);
    check(/job data \(limit /.test(detail), `the report has no limit: ${detail}`);
    for (const bytes of [size, total]) {
      check(Math.abs(bytes - year.disk.sizeBytes) <= errorBytes, `it does not add up: ${detail}`);
    }
    for (const [name, first] of Object.entries(before)) {
      // Trimming may continue meanwhile.
      const [least = 0, most = 0] = [first, after[name] ?? 0].sort((a, b) => a - b);
      const bytes = parts[name] ?? 0;
      const isClose = bytes >= least - errorBytes && bytes <= most + errorBytes;
      check(isClose, `the ledger has ${(first / MIB).toFixed(1)} MiB ${name}, but: ${detail}`);
    }
    count += 1;
  };
  /** A job holds a named file, a deleted one, and packages in `user-cache`. */
  const compareDuringJob = async ({ date }: Day): Promise<void> => {
    year.squeezedOn = year.today.number;
    const { tasks, deleted, cache } = HELD_BYTES;
    const jobId = await submit(year, "dan", {
      name: "holder",
      env: { TMPDIR: "/tmp" },
      volumes: [WORLD, USER_CACHE],
      run: `exec 3>/tmp/spill; rm /tmp/spill; head -c ${deleted} /dev/zero >&3
        head -c ${tasks} /dev/zero >/tmp/named; head -c ${cache} /dev/zero >/cache/packages
        touch /world/held-${date}; until [ -e /world/seen-${date} ]; do sleep 0.1; done
        rm /cache/packages`,
    });
    try {
      await until("the job has its files", () => existsSync(join(cluster.world, `held-${date}`)));
      await compare(deleted);
    } finally {
      createFile(year, `seen-${date}`, 0);
    }
    await awaitSuccess(year, jobId);
    await cluster.awaitAll("ready");
  };

  const plan = (day: Day): readonly Appointment[] => {
    if (day.ofCycle === BUSY_DAY) return [["14:00", () => compareDuringJob(day)]];
    return QUIET_DAYS.includes(day.ofCycle) ? [["08:00", () => compare(0)]] : [];
  };
  return {
    name: "space report",
    plan,
    finish: () => `${count} reports within ${100 * ERROR_MAX}%`,
  };
}

function measureParts(year: Year, deletedBytes: number): Parts {
  const { cluster, disk } = year;
  const nodes = cluster.nodeIds.map((id) => join(cluster.local.root, id));
  const seen = new Set<number>();
  const named = (pattern: RegExp): number =>
    usedBytes(
      nodes.flatMap(entriesOf).filter((path) => pattern.test(path)),
      seen,
    );
  return {
    "job data": named(/\/(store|uploads)$/),
    tasks: named(/\/tasks-\d+$/),
    "log and reserve": named(/./),
    "open deleted files": deletedBytes,
    caches: usedBytes([join(cluster.local.root, "user-cache")]) + unpackCacheBytes(year),
    "other programs or unreadable": disk.outsideBytes,
    free: disk.freeBytes,
  };
}

function parseParts(detail: string): Parts {
  const found = detail.replace(/ \(limit .*?\)/, "").matchAll(/([\d.]+) (\w*B) ([a-z ]+)/g);
  return Object.fromEntries(
    [...found].map(([, amount, unit = "", name], at) => [
      at === 0 ? "size" : name,
      Number(amount) * 1024 ** UNITS.indexOf(unit),
    ]),
  );
}
