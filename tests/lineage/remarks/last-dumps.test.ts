import { expect, test } from "bun:test";
import { noChanges } from "../../../engine/model/blobs/blob-sync.ts";
import type { AttemptId } from "../../../engine/model/ids.ts";
import { hereNote } from "../../../engine/model/legacy/names-in-note.ts";
import { blobId, MIB } from "../../../engine/state/testing/stored-data.ts";
import { node } from "../../../engine/state/testing/test-cluster.ts";
import { runNotes } from "../../../engine/ui/view/schedule-text.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { ScriptedLoad, STEP } from "./scripted-load.ts";

/** A backup stops writing one of its dumps, and still exits with 0. `keep` must retain the last real ones. */

const WAYS = ["unmatched", "unwritten", "empty"] as const;
type Dump = (typeof WAYS)[number] | "real";

const [GOOD_HOURS, BAD_HOURS] = [4, 8];
const EMPTY_DIRECTORY_BYTES = 200;

/** One run, with one dump for each element. The log is an optional file. */
function runBackup(
  load: ScriptedLoad,
  hour: number,
  dumps: readonly Dump[],
  hasLog: boolean,
): void {
  const ends = dumps.map((dump) => {
    const unmatched = [...(dump === "unmatched" ? ["dump"] : []), ...(hasLog ? [] : ["*.log"])];
    const notes = [
      ...(unmatched.length > 0 ? [hereNote("unmatched", unmatched, unmatched.length)] : []),
      ...(dump === "unwritten" ? [hereNote(dump, ["dump"], 1)] : []),
    ];
    return { exitCode: 0, detail: notes.join("; ") };
  });
  load.skipToHour(hour, { load: ends });
  const sealed = load.tasks.map(({ attemptId }, index) => {
    const sizeBytes = dumps[index] === "empty" ? EMPTY_DIRECTORY_BYTES : MIB;
    const blob = { id: blobId(10 * hour + index), sizeBytes, content: "files" } as const;
    return { attemptId: attemptId as AttemptId, blobs: [blob] };
  });
  load.cluster.nl.apply({ kind: "record-blobs", ...noChanges(node(1)), sealed });
  load.settle({});
}

const upTo = (last: number): number[] => Array.from({ length: last }, (_, at) => at + 1);

test.each(upTo(18))("keep retains the last real dumps, with seed %d", async (seed) => {
  const random = new SimRandom(seed, "dumps");
  const [keep, count] = [random.pick([1, 2]), random.pick([1, 3])];
  const logChance = random.pick([0, 0.5, 1]);
  const fields = { ...STEP, artifacts: ["dump", "*.log"], keep };
  const load = await ScriptedLoad.create(count > 1 ? { ...fields, array: count } : fields);
  const good = Array<Dump>(count).fill("real");
  const bad = good.with(0, random.pick(WAYS));
  let hour = 0;
  const stored = () =>
    upTo(hour).filter((one) => !runNotes(load.run(one)).includes("jobs deleted"));

  while (hour < GOOD_HOURS) runBackup(load, ++hour, good, random.chance(logChance));
  while (hour < GOOD_HOURS + BAD_HOURS) runBackup(load, ++hour, bad, random.chance(logChance));
  expect(stored()).toContainValues(upTo(GOOD_HOURS).slice(-keep));
  expect(stored().length).toBeLessThanOrEqual(3 * keep + 1);

  for (let left = keep + 2; left > 0; left--) runBackup(load, ++hour, good, true);
  expect(stored()[0]).toBeGreaterThan(GOOD_HOURS + BAD_HOURS);
});

test.each(upTo(12))(
  "mixed kinds of gap do not displace the last dump, with seed %d",
  async (seed) => {
    const random = new SimRandom(seed, "mixed dumps");
    const count = random.pick([1, 3]);
    const fields = { ...STEP, artifacts: ["dump", "*.log"], keep: 1 };
    const load = await ScriptedLoad.create(count > 1 ? { ...fields, array: count } : fields);
    runBackup(load, 1, Array<Dump>(count).fill("real"), random.chance(0.5));

    for (let hour = 2; hour <= BAD_HOURS; hour++) {
      const dumps = upTo(count).map((at) =>
        at > 1 && random.chance(0.5) ? "real" : random.pick(WAYS),
      );
      runBackup(load, hour, dumps, random.chance(0.5));
      expect(runNotes(load.run(1))).not.toContain("jobs deleted");
    }
  },
);
