import type { Limits } from "../engine/model/limits.ts";
import { Lab } from "../tests/cluster/harness/lab.ts";
import { installBinary } from "../tests/cluster/harness/program.ts";
import { launch } from "../tests/faults/launch.ts";
import { SMALL_LIMITS, SMALL_QUEUES } from "../tests/lineage/small-limits.ts";
import { parseCount, parseWords, reject } from "./command-line.ts";

/** Runs the workload of the fault tests without faults, and fails unless usage levels off. */

/** In a shorter run, the first jobs expire too late for a comparison. */
const MINUTES_MIN = 8;

/** A client repeats the submission of a job that it has removed, so its tombstone must last. */
const SOAK_LIMITS = {
  ...SMALL_LIMITS,
  ...SMALL_QUEUES,
  tombstones: 200,
  clusterEvents: 3,
} satisfies Partial<Limits>;

/**
 * The comparison assumes that caches fill in the first quarter of a run. The workload has about 120 new
 * specs a minute, so these two would grow for over half an hour at their real sizes.
 */
const SPEC_CACHES = { decodedSpecs: 256, internedSpecs: 512 } satisfies Partial<Limits>;

const { values } = parseWords({
  options: {
    minutes: { type: "string", default: "60" },
    seed: { type: "string", default: "1" },
    "small-limits": { type: "boolean" },
  },
});
const seconds = parseCount("minutes", values.minutes, MINUTES_MIN) * 60;
const seed = parseCount("seed", values.seed, 0);
if (process.getuid?.() !== 0) reject("network namespaces and mounts need root");

const lab = new Lab();
const program = lab.path("nl");
await installBinary(program, values["small-limits"] ? SOAK_LIMITS : SPEC_CACHES);
const run = { kind: "soak", seed, seconds, program } as const;
const hasPassed = await launch(run, (text) => process.stdout.write(text));
await lab.close();
console.log(hasPassed ? "✓ usage levelled off" : "✗ the soak failed");
console.log(hasPassed ? "1 passed, 0 failed" : "0 passed, 1 failed");
process.exit(hasPassed ? 0 : 1);
