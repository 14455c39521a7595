import { assert } from "../../../../engine/lib/assert.ts";
import { uploadBlob } from "../../../../engine/model/blobs/blob-id.ts";
import { LIMITS } from "../../../../engine/model/limits.ts";
import { BLOB } from "../../../../engine/state/blobs/blob.ts";
import { node } from "../../../../engine/state/testing/test-cluster.ts";
import { recordBlobs } from "../random-store-commands.ts";
import { EMPTY, FAILED, POLL, RecordedSchedule, step } from "./recorded-schedule.ts";
import { HOUR, OWNER, type Scenario, submit } from "./scenario.ts";

const followPolls: Scenario = (log) => {
  const inbox = new RecordedSchedule(log, "inbox", { jobs: [step("poll", POLL)] });
  const summary = new RecordedSchedule(log, "summary", { needs: ["inbox"] });
  for (const laterExit of [EMPTY, {}]) {
    inbox.run({ poll: [FAILED] });
    summary.fire();
    inbox.run({ poll: [laterExit] });
    summary.reviewNeeds();
    summary.finish();
  }
  assert(summary.lastRun?.state === "completed", "a dependent follows the poll that caught up");

  const rates = new RecordedSchedule(log, "rates", { jobs: [step("poll", POLL)] });
  summary.put({ needs: ["inbox", "rates"] });
  for (const [busy, quiet] of [
    [inbox, rates],
    [rates, inbox],
  ] as const) {
    busy.run();
    quiet.run({ poll: [EMPTY] });
    summary.run();
  }

  const { id: schedule } = new RecordedSchedule(log, "unstarted").stored;
  summary.put({ needs: [schedule] });
  summary.fire({ needs: [{ schedule, at: null, isExcepted: false }] });
};

const needColleague: Scenario = (log) => {
  const team = "finance";
  const setMembers = (...members: string[]) => log.send({ kind: "set-team", name: team, members });
  const ledger = new RecordedSchedule(log, "ledger", { team });
  const definition = { owner: "gus", team, needs: ["ledger"], when: { kind: "none" } } as const;
  // Rejected, because the team does not exist yet.
  const audit = new RecordedSchedule(log, "audit", definition);
  setMembers(OWNER, "gus");
  audit.put(definition);
  ledger.put({ team, when: { kind: "every", everyMillis: HOUR } });
  ledger.run();
  audit.run();
  assert(audit.lastRun?.state === "completed", "a schedule follows a colleague's");

  setMembers(OWNER);
  ledger.run();
  audit.fire();
  ledger.remove();
  audit.reviewNeeds();
  setMembers(OWNER, "gus");
  ledger.put({ team });
  audit.reviewNeeds();
  assert(audit.stored.blocked?.[0]?.needs.length === 0, "a need that returns counts as added");
};

const changeAndUndo: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "edited");
  for (let i = 0; i <= LIMITS.scheduleChanges; i++) schedule.put({ jitterMillis: i });
  schedule.remove();
  schedule.put();
  schedule.put({ owner: "gus" });
};

/** The first version of a divided upload outlives an edit. The second shares one of its archives. */
const divideUploads: Scenario = (log) => {
  const { cluster, send } = log;
  const hashOf = (name: string): string => Bun.SHA256.hash(name, "hex");
  const idOf = (name: string) => uploadBlob(hashOf(name));
  const schedule = new RecordedSchedule(log, "uploaded");
  for (const version of ["first", "second"]) {
    const archives = ["shared", `${version} archive`].map(idOf);
    send(recordBlobs(node(1), { uploads: archives.map((id) => ({ id, sizeBytes: 2_048 })) }));
    for (const user of [OWNER, "gus"])
      send({ kind: "record-upload-list", id: idOf(version), archives }, user);
    schedule.put({ jobs: [step("build", { upload: hashOf(version) })] });
  }
  const ids = ["first", "second", "first archive", "second archive", "shared"].map(idOf);
  const archivesAfter = (millis: number): number => {
    cluster.wait(millis);
    send(recordBlobs(node(1), { trimmed: ids }));
    send({ kind: "forget-uploads", ids });
    return ids.filter((id) => cluster.state.records(BLOB).has(id)).length;
  };
  assert(archivesAfter(LIMITS.newUploadMillis) === 3, "an earlier definition keeps its archives");
  assert(archivesAfter(LIMITS.earlierUploadMillis) === 2, "an archive expires with its last list");
};

/** Only the first run gets the anchor, and only for some of its jobs. */
const queueBehindAnchor: Scenario = (log) => {
  const { id: anchorId } = submit(log, { priority: 50 });
  const jobs = [0, 50, 100].map((priority) => step(`priority-${priority}`, { priority }));
  const schedule = new RecordedSchedule(log, "anchored", { jobs, overlap: "allow" });
  schedule.fire({ anchorId });
  schedule.fire({ anchorId });
};

/** Needs, recorded changes, upload lists and anchors. */
export const LEVEL_11_SCHEDULES: readonly Scenario[] = [
  followPolls,
  needColleague,
  changeAndUndo,
  divideUploads,
  queueBehindAnchor,
];
