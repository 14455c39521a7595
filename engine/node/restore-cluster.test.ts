import { describe, expect, test } from "bun:test";
import { value } from "../../tests/contracts/loopback-lab.ts";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import { type JobId, NOBODY, type PeerId, type UnixMillis } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import type { Backup } from "../offline/backup-file.ts";
import type { SavedSnapshot } from "../offline/snapshot-file.ts";
import { SCHEDULE } from "../schedules/state/schedule.ts";
import { createAuthority } from "../security/certificates/certificates.ts";
import { CREDENTIAL } from "../state/access/credential.ts";
import { USER, type UserRecord } from "../state/access/user.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { NODE } from "../state/nodes/node.ts";
import { uploadsToBackUp } from "../state/snapshot/lost-outputs.ts";
import { decodeState } from "../state/snapshot/state-loader.ts";
import { encodeState } from "../state/snapshot/state-walk.ts";
import {
  job,
  node,
  nodeInfo,
  START,
  specWith,
  TestCluster,
} from "../state/testing/test-cluster.ts";
import { putNightly, scheduledJob } from "../state/testing/test-schedule.ts";
import { authorityOf, type RestoreSource, restoreCluster } from "./restore-cluster.ts";

const UPLOAD = "a".repeat(64);
const ARTIFACTS = { artifacts: ["out"] };

const cluster = () => new TestCluster({ nodes: 2, featureLevel: FEATURE_LEVEL });
const after = (...numbers: number[]): Partial<JobSpec> => ({
  after: numbers.map((number) => ({ job: job(number), when: "success" })),
});
const states = (one: TestCluster, ...numbers: number[]) =>
  numbers.map((number) => one.job(number).reason || one.job(number).state);

function complete(one: TestCluster, number: number, change: Partial<JobSpec>): void {
  one.start(number, change);
  one.finish(number, 0);
}

function putSchedule(one: TestCluster, name: string, owner: string, paused = false): void {
  const order = {
    when: { kind: "every", everyMillis: 1_000 },
    timezone: "UTC",
    startsAt: START,
    overlap: "skip",
    catchUpMax: 1,
    jitterMillis: 0,
    jobs: [{ name, spec: encodeSpec(specWith()), secrets: [] }],
  } as const;
  const mayUseAll = name === "privileged";
  const body = { kind: "put-schedule", name, order, paused, nextAt: START, mayUseAll } as const;
  one.change(body, { principal: `user/${owner}` });
}

function putUser(one: TestCluster, id: string, change: Partial<UserRecord>): void {
  const record = { id, role: "", disabled: false, updatedAt: START, principal: "" } as const;
  one.state.table(USER).put({ ...record, ...change });
}

const backupOf = ({ state }: TestCluster, uploads: readonly string[] = []): Backup => ({
  manifest: { format: 1, nodes: [], uploads, missingUploads: [] },
  authority: { certificatePem: "", keyPem: "" },
  saved: { state } as SavedSnapshot,
  readUploads: () => Promise.reject(new Error("not read here")),
});

/** Restores onto one server, n1, and loads the result as that server would. */
function restore(one: TestCluster, backup: Backup | null) {
  const member = nodeInfo(1, { featureLevel: FEATURE_LEVEL });
  const bootstrap = {
    clusterId: backup === null ? "new" : one.state.clusterId,
    clusterName: "dev",
    at: (START + 60_000) as UnixMillis,
    members: [member],
  };
  const source = { state: one.state, backup } as RestoreSource;
  const { state, report } = restoreCluster(source, { bootstrap, user: "root" });
  const loaded = decodeState(encodeState(state));
  if (!loaded.ok) throw new Error(loaded.error);
  const restored = new TestCluster({ state: loaded.value });
  restored.now = bootstrap.at;
  restored.run({ kind: "register-node", node: member });
  const release = (jobId: JobId) => restored.run({ kind: "release-job", jobId });
  const resume = () => [...report.suspended.orderedJobs, ...report.suspended.jobs].map(release);
  return { restored, report, resume };
}

const pausedOf = ({ state }: TestCluster) =>
  [...state.records(SCHEDULE).values()].filter(({ paused }) => paused).map(({ id }) => id);

describe("restoring a plain snapshot", () => {
  test("pauses other users' schedules, and never offers to resume those of restricted users", () => {
    const one = cluster();
    putSchedule(one, "mine", "root");
    putSchedule(one, "unknown", "ann");
    putSchedule(one, "disabled", "bob");
    putSchedule(one, "privileged", "root");
    putUser(one, "bob", { disabled: true });
    putUser(one, "root", { role: "submitter" });
    one.submit(1);

    const { restored, report } = restore(one, null);

    expect(pausedOf(restored).sort()).toEqual(["disabled", "privileged", "unknown"]);
    expect(report.suspended.schedules).toEqual(["unknown"]);
    expect(restored.state.records(USER).size).toBe(0);
    expect(states(restored, 1)).toEqual(["queued"]);
  });

  test("runs a chain of completed steps again, in order, before the step that needs their files", () => {
    const one = cluster();
    complete(one, 1, ARTIFACTS);
    complete(one, 2, { ...after(1), result: "r.json" });
    complete(one, 3, {});
    complete(one, 4, ARTIFACTS);
    one.start(5, after(2, 3));

    const { restored } = restore(one, null);

    expect(states(restored, 1, 2, 3, 4, 5).join()).toBe(
      "queued,blocked,completed,completed,blocked",
    );
    for (const number of [1, 2]) {
      restored.assign(number);
      restored.finish(number, 0);
    }
    expect(states(restored, 1, 2, 5)).toEqual(["completed", "completed", "queued"]);
  });

  test.each([[{ once: true }], [{ onLost: "fail" }], [{ upload: UPLOAD }]] as const)(
    "names the lost inputs instead of repeating a step with %j",
    (change) => {
      const one = cluster();
      complete(one, 1, { ...ARTIFACTS, ...change });
      complete(one, 2, { ...ARTIFACTS, ...after(1) });
      one.submit(3, after(2));

      const { restored, report } = restore(one, null);

      expect(states(restored, 1, 2)).toEqual(["completed", "completed"]);
      expect(report.jobs).toMatchObject([{ id: job(3), lostInputs: [job(2)] }]);
    },
  );
});

describe("restoring a complete backup", () => {
  test("suspends everything, and lists only what it suspended", () => {
    const one = cluster();
    putSchedule(one, "active", "root");
    putSchedule(one, "paused", "root", true);
    one.start(1);
    one.submit(2);
    one.submit(3);
    one.run({ kind: "hold-job", jobId: job(3) });
    one.start(4, { once: true });

    const { restored, report, resume } = restore(one, backupOf(one));

    expect(pausedOf(restored).sort()).toEqual(["active", "paused"]);
    expect(report.suspended.schedules).toEqual(["active"]);
    expect(report.jobs.map(({ kind }) => kind).join()).toBe(
      "interrupted,waiting,waiting,abandoned",
    );
    expect([...restored.state.ready(restored.now)]).toEqual([]);
    resume();
    expect(states(restored, 1, 2, 3)).toEqual(["queued", "queued", "held"]);
  });

  test("holds the elements of a running array", () => {
    const one = cluster();
    one.submit(1, { array: { count: 5, maxParallel: 2, items: [], only: [] } });

    const { restored, resume } = restore(one, backupOf(one));

    expect([...restored.state.ready(restored.now)]).toEqual([]);
    resume();
    expect([...restored.state.ready(restored.now)]).toHaveLength(2);
  });

  test("returns a concurrency key to its holder, ahead of a waiting job with a higher priority", () => {
    const one = cluster();
    const concurrency = { key: "deploy", overlap: "queue" } as const;
    one.start(1, { concurrency });
    one.submit(2, { concurrency, priority: 100 });
    const { restored, resume } = restore(one, backupOf(one));

    resume();

    expect(states(restored, 1, 2)).toEqual(["queued", "blocked"]);
  });

  test("has the upload of a completed step that it must run again", () => {
    const one = cluster();
    complete(one, 1, { ...ARTIFACTS, upload: UPLOAD });
    complete(one, 2, { ...ARTIFACTS, upload: "b".repeat(64) });
    one.submit(3, after(1));
    const uploads = [...uploadsToBackUp(one.state).keys()];

    const { report } = restore(one, backupOf(one, uploads));

    expect(uploads).toEqual([UPLOAD]);
    expect(report.jobs).toMatchObject([{ id: job(1), kind: "repeated" }, { lostInputs: [] }]);
  });

  test("keeps users and revocations, rejects old nodes, and does not lock out its administrator", () => {
    const one = cluster();
    putUser(one, "root", { disabled: true });
    const dates = { createdAt: START, expiresAt: (START * 2) as UnixMillis };
    const revoked = { id: "token/t", user: "", role: "", note: "", principal: "" } as const;
    one.state.table(CREDENTIAL).put({ ...revoked, ...dates, revoked: true });

    const { restored, report } = restore(one, backupOf(one));

    expect(restored.state.records(USER).get("root")?.disabled).toBe(true);
    expect(restored.state.records(CREDENTIAL).get("token/t")?.revoked).toBe(true);
    expect([...restored.state.formerNodes.keys()]).toEqual([node(2)]);
    expect(report.user).toBe("restore-admin-1");
  });

  test("issues node certificates from the old CA while a rotation is unfinished", async () => {
    const create = async (now: number) =>
      value(await createAuthority({ clusterId: "dev", now: now as UnixMillis }));
    const [old, next] = [await create(1_800_000_000_000), await create(1_800_000_060_000)];
    const authority = {
      certificatePem: next.certificatePem + old.certificatePem,
      keyPem: next.keyPem + old.keyPem,
    };

    const issuer = value(authorityOf({ ...backupOf(cluster()), authority }, [node(1)]));

    expect(issuer).toMatchObject({ certificatePem: old.certificatePem, keyPem: old.keyPem });
  });

  test("does not report inputs as lost that a rerun is recreating", () => {
    const one = cluster();
    complete(one, 1, ARTIFACTS);
    one.submit(2, after(1));
    const spec = encodeSpec(specWith(ARTIFACTS));
    one.run({ kind: "submit-jobs", jobs: [{ jobId: job(3), rerunOf: job(1), spec }] });

    const { report } = restore(one, backupOf(one));

    expect(report.jobs.map(({ lostInputs }) => lostInputs)).toEqual([[], []]);
  });

  test("rejects a server with the name of a worker node, whose certificate is still valid", () => {
    const one = cluster();
    one.state.table(NODE).put({ ...one.node(2), peerId: NOBODY as PeerId, roles: ["worker"] });

    expect(authorityOf(backupOf(one), [node(1), node(2)])).toMatchObject({
      error: { message: expect.stringContaining("n2 was a worker node") },
    });
  });
});

test("the report has the host names that schedules are bound to", () => {
  const one = cluster();
  putSchedule(one, "anywhere", "alice");
  one.run(putNightly({ jobs: [scheduledJob({ here: "/shop", machine: "oldbox" })] }));

  const { report } = restore(one, backupOf(one));

  expect(report.boundSchedules).toEqual([{ name: "nightly", machine: "oldbox" }]);
});
