import { type HostStep, planHost, type TaskSpace } from "../../engine/model/disk/plan-host.ts";
import { SeededRng } from "../../engine/raft/testing/chaos.ts";
import { must } from "./store-checks.ts";

const MIB = 1024 * 1024;
const EVENTS = 60;

type Host = {
  readonly minFreeBytes: number;
  freeBytes: number;
  cacheBytes: number;
  tasks: readonly TaskSpace[];
};

/** Tasks that write beside another program. Returns the causes of the stops, or throws. */
export function runHostHistory(seed: number): readonly string[] {
  const random = new SeededRng(seed);
  const minFreeBytes = random.pick([200, 512, 2_048]) * MIB;
  const host: Host = { minFreeBytes, freeBytes: 2 * minFreeBytes, cacheBytes: 0, tasks: [] };
  const causes: string[] = [];
  for (let i = 0; i < EVENTS; i++) {
    disturb(host, random, `${i}`);
    for (let left = host.tasks.length + 1; ; left--) {
      const step = planHost(host, { hasUnpackCache: host.cacheBytes > 0, tasks: host.tasks });
      checkStep(host, step);
      if (step.kind === "none") break;
      must(left > 0, "the decisions do not converge");
      if (step.kind === "stop-task") causes.push(step.cause);
      carryOut(host, step);
    }
  }
  return causes;
}

function disturb(host: Host, random: SeededRng, id: string): void {
  const bytes = Math.min(host.freeBytes, random.pick([1, 30, 100, 400]) * MIB);
  const event = random.pick([
    "start",
    "write",
    "write",
    "cache",
    "unpack",
    "outside",
    "release",
  ] as const);
  const task = host.tasks[random.below(host.tasks.length + 1)];
  if (event === "start")
    host.tasks = [
      ...host.tasks,
      { id, grownBytes: 0, grownCacheBytes: 0, isOpaque: random.chance(20) },
    ];
  else if (event === "release") host.freeBytes += host.minFreeBytes / 2;
  else host.freeBytes -= bytes;
  if (event === "unpack") host.cacheBytes += bytes;
  if (task === undefined || task.isOpaque || (event !== "write" && event !== "cache")) return;
  const grownCacheBytes = task.grownCacheBytes + (event === "cache" ? bytes : 0);
  const grown = { ...task, grownBytes: task.grownBytes + bytes, grownCacheBytes };
  host.tasks = host.tasks.map((one) => (one === task ? grown : one));
}

function checkStep({ freeBytes, minFreeBytes, cacheBytes, tasks }: Host, step: HostStep): void {
  const level = freeBytes / minFreeBytes;
  const grown = tasks.filter(({ grownBytes }) => grownBytes > 64 * MIB);
  const caching = tasks.filter(({ grownCacheBytes }) => grownCacheBytes > 64 * MIB);
  if (step.kind === "none") {
    must(level >= 1 || cacheBytes + grown.length === 0, "a low disk is left to fill");
    must(level >= 1.5 || caching.length === 0, "user-cache is left to fill the disk");
    must(level >= 0.25 || !tasks.some(({ isOpaque }) => isOpaque), "an opaque task fills the disk");
  }
  if (step.kind !== "stop-task") return;
  const task = tasks.find(({ id }) => id === step.id);
  must(cacheBytes === 0, "a task is stopped before the unpack cache is freed");
  if (task?.isOpaque) {
    must(level < 0.25 && grown.length === 0, "an opaque task is stopped before it is necessary");
    must(
      task === tasks.findLast(({ isOpaque }) => isOpaque),
      "an older opaque task is stopped first",
    );
    return;
  }
  must(task !== undefined && grown.includes(task), "a task that has not grown is stopped");
  const isLargest = grown.every(({ grownBytes }) => grownBytes <= (task?.grownBytes ?? 0));
  const isCaching = task !== undefined && caching.includes(task);
  must(level < 1 ? isLargest : level < 1.5 && isCaching, "the wrong task is stopped");
}

function carryOut(host: Host, step: HostStep): void {
  const task = step.kind === "stop-task" ? host.tasks.find(({ id }) => id === step.id) : undefined;
  host.freeBytes += task === undefined ? host.cacheBytes : task.grownBytes - task.grownCacheBytes;
  if (task === undefined) host.cacheBytes = 0;
  host.tasks = host.tasks.filter((one) => one !== task);
}
