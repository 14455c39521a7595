import { expect, test } from "bun:test";
import { uploadBlob } from "../../../model/blobs/blob-id.ts";
import { noChanges } from "../../../model/blobs/blob-sync.ts";
import { LIMITS, overrideLimits } from "../../../model/limits.ts";
import { BLOB } from "../../../state/blobs/blob.ts";
import { encodeSpec } from "../../../state/jobs/spec-codec.ts";
import { node, specWith, TestCluster } from "../../../state/testing/test-cluster.ts";
import { putNightly } from "../../../state/testing/test-schedule.ts";
import { neededUploads } from "../../../state/uploads/pinned-uploads.ts";
import type { ScheduleSpec } from "../schedule.ts";
import { SCHEDULE_CHANGE } from "./schedule-change.ts";

const DAY_MILLIS = 86_400_000;

class Cluster extends TestCluster {
  constructor() {
    super({ nodes: 1 });
  }

  put(name: string, fields: Partial<ScheduleSpec> = {}, user = "alice"): void {
    this.change({ ...putNightly(fields), name, takeOver: true }, { principal: `user/${user}` });
  }

  remove(name: string): void {
    this.run({ kind: "remove-schedule", name, mayChangeAny: true });
  }

  get changes(): readonly string[] {
    const records = [...this.state.records(SCHEDULE_CHANGE).values()];
    return records.map(({ before, number, kind }) => `${before?.id} ${number} ${kind}`);
  }
}

const withJob = (fields: Parameters<typeof specWith>[0]): Partial<ScheduleSpec> => ({
  jobs: [{ name: "main", spec: encodeSpec(specWith(fields)), secrets: [] }],
});

test("a pause, a project and inherited times are no changes", () => {
  const cluster = new Cluster();
  const heir = { when: { kind: "none" }, needs: ["first"] } as const;
  cluster.put("first");
  cluster.put("heir", heir);

  cluster.put("first", { timezone: "Asia/Tokyo" });
  cluster.run({ kind: "pause-schedule", name: "heir", paused: true, mayChangeAny: false });
  cluster.run({ ...putNightly(heir), name: "heir", project: "shop" });

  expect(cluster.changes).toEqual(["first 1 changed"]);
});

test("a schedule without runs keeps its changes until its history expires", () => {
  const cluster = new Cluster();
  cluster.put("a");
  cluster.remove("a");

  const kept = [LIMITS.removedScheduleMillis - 1, 1].map((millis) => {
    cluster.wait(millis);
    cluster.run({ kind: "maintain-runs" });
    return cluster.changes;
  });

  expect(kept).toEqual([["a 1 removed"], []]);
});

test("the owner with the most bytes loses the oldest change, which leaves no gap and frees no number", () => {
  using _ = overrideLimits({ scheduleChangeBytes: 15_000 });
  const cluster = new Cluster();
  const large = withJob({ command: ["x".repeat(8_000)] });
  for (const name of ["small", "taken"]) cluster.put(name);
  cluster.remove("small");

  for (const name of ["taken", "other"]) {
    cluster.put(name, large, "bob");
    cluster.put(name, {}, "bob");
  }
  cluster.remove("taken");

  expect(cluster.changes).toEqual(["small 1 removed", "other 1 changed", "taken 3 removed"]);
});

test.each(["edit", "removal"])("an upload stays for seven days after its %s", (how) => {
  const cluster = new Cluster();
  const upload = "a".repeat(64);
  const id = uploadBlob(upload);
  cluster.run({ kind: "record-blobs", ...noChanges(node(1)), uploads: [{ id, sizeBytes: 1 }] });
  cluster.put("a", withJob({ upload }));
  cluster.wait(30 * DAY_MILLIS);

  if (how === "edit") cluster.put("a");
  else cluster.remove("a");
  const needed = neededUploads(cluster.state);
  const stays = [7 * DAY_MILLIS - 1, 1].map((millis) => {
    cluster.wait(millis);
    cluster.run({ kind: "forget-uploads", ids: [id] });
    return cluster.state.records(BLOB).has(id);
  });

  expect(stays).toEqual([true, false]);
  expect(needed, "its loss must not fail a backup").toEqual(new Set());
});
