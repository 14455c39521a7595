import { hashBytes } from "../../../state/hash/record-hash.ts";
import { RecordHasher } from "../../../state/hash/record-hasher.ts";
import type { Schedule } from "../schedule.ts";

const versions = new WeakMap<Schedule["jobs"], string>();

/** A hash of what a schedule runs. Its times, and whether it is paused, are not part of it. */
export function definitionVersion({ jobs, source }: Pick<Schedule, "jobs" | "source">): string {
  return versions.getOrInsertComputed(jobs, () => {
    const hasher = new RecordHasher();
    hasher.begin(0);
    hasher.texts([source, ...jobs.map(({ name }) => name)]);
    for (const { spec } of jobs) hasher.word(hashBytes(spec).low);
    hasher.end();
    return (hasher.low >>> 0).toString(16).padStart(8, "0");
  });
}
