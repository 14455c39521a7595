import { afterAll, beforeAll, expect, test } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import {
  CARRY_LEVEL,
  DEFERRAL_LEVEL,
  DIVIDED_UPLOADS_LEVEL,
  FEATURE_LEVEL,
  FILE_REPORT_LEVEL,
  LARGE_FILES_LEVEL,
  MACHINES_LEVEL,
  PAUSE_END_LEVEL,
  PERSONAL_LEVEL,
  SHARING_LEVEL,
  SUCCESS_LEVEL,
  TEAMS_LEVEL,
  UNDO_LEVEL,
  V1_LEVEL,
} from "../../../../engine/model/feature-level.ts";
import { currentHostDirectory } from "../../../../engine/model/node/host-directories.ts";
import { JOURNAL_FILE } from "../../../../engine/task-host/tasks/journal.ts";
import { isMissing } from "../../../support/requirements.ts";
import { TEST_MILLIS } from "../../../support/test-settings.ts";
import type { Release } from "../old-build.ts";
import { isAlive } from "../processes.ts";
import { readAllOutput } from "../read-all-output.ts";
import type { Outcome } from "../run-nl.ts";
import { Terminal } from "../terminal.ts";
import { until } from "../until.ts";
import { ARTIFACT, OldCluster, WITH_ARTIFACT } from "./old-cluster.ts";
import { OldDeadline } from "./old-deadline.ts";
import { OldDeferredTime } from "./old-deferred-time.ts";
import { OldEditedUpload } from "./old-edited-upload.ts";
import { OldHeldCursor } from "./old-held-cursor.ts";
import { OldLargeArtifact } from "./old-large-artifact.ts";
import { OldPersonalWorker } from "./old-personal-worker.ts";
import { OldPipelines } from "./old-pipelines.ts";
import { OldResumedStep } from "./old-resumed-step.ts";
import { OldSharedLoad } from "./old-shared-load.ts";
import { OldStandby } from "./old-standby.ts";
import { OldTeamWork } from "./old-team-work.ts";
import { OldTimedPause } from "./old-timed-pause.ts";
import { OldUpload } from "./old-upload.ts";
import { UpgradedSchedule } from "./upgraded-schedule.ts";

/** What a release stored, in the middle of its use. */
type OldWork = {
  /** Runs after each step of the upgrade, with the server to read from. */
  expectUnchanged(serverId: string): Promise<void>;
  /** Upgrades a node of its own that holds back the level. Runs after the other servers. */
  upgrade?(): Promise<void>;
  /** Runs once, after the level has risen. */
  expectToContinue(): Promise<void>;
};

type OldWorkRow = {
  /** The feature level of the first release that stores it. */
  readonly level: number;
  /** Set if the work concerns what releases below this level lack. */
  readonly belowLevel?: number;
  create(cluster: OldCluster): Promise<OldWork>;
};

const OLD_WORK: readonly OldWorkRow[] = [
  { level: V1_LEVEL, create: OldPipelines.create },
  { level: TEAMS_LEVEL, create: OldTeamWork.create },
  { level: TEAMS_LEVEL, belowLevel: CARRY_LEVEL, create: UpgradedSchedule.create },
  { level: LARGE_FILES_LEVEL, create: OldLargeArtifact.create },
  { level: SHARING_LEVEL, create: OldSharedLoad.create },
  { level: CARRY_LEVEL, create: OldDeadline.create },
  { level: CARRY_LEVEL, belowLevel: DIVIDED_UPLOADS_LEVEL, create: OldUpload.create },
  { level: SUCCESS_LEVEL, belowLevel: FILE_REPORT_LEVEL, create: OldHeldCursor.create },
  { level: UNDO_LEVEL, create: OldEditedUpload.create },
  { level: PERSONAL_LEVEL, create: OldPersonalWorker.create },
  { level: MACHINES_LEVEL, create: OldStandby.create },
  { level: FILE_REPORT_LEVEL, create: OldResumedStep.create },
  { level: DEFERRAL_LEVEL, create: OldDeferredTime.create },
  { level: PAUSE_END_LEVEL, create: OldTimedPause.create },
];

/** A history and four restarts. Each wait has a shorter deadline of its own. */
const UPGRADE_MILLIS = 3 * TEST_MILLIS;
const LOAD_JOBS_MIN = 11;
/** A task host stops a job whose client has sent nothing for this long. */
const SILENT_CLIENT_MILLIS = 30_000;
const KEEP_ALIVE_MILLIS = 3_000;
const PLAIN = ["--driver", "plain"];
/** A job field of feature level 2, and one of level 6. */
const NEWER_FLAGS = [
  { level: 2, flags: ["--network", "bridge"] },
  { level: 6, flags: ["--shm", "1MiB"] },
];

/** Declares the tests of this version as a client of a release's cluster, and as its upgrade. */
export function testUpgradeFrom(release: Release): void {
  const newer = newerFlags(release);
  let cluster: OldCluster;

  beforeAll(async () => {
    cluster = await OldCluster.start(release);
  });
  afterAll(() => cluster?.close());

  test("this client supports everything that the old client did", async () => {
    const ran = await cluster.now.nl(["run", ...PLAIN, "--", "sh", "-c", "echo hi; exit 3"]);
    const id = (await cluster.now.nl(["submit", ...PLAIN, "--", "sleep", "600"])).stdout.trim();
    await until("it runs", async () => (await cluster.now.nl(["ps"])).stdout.includes("running"));
    const codes = [];
    for (const words of [
      ["cancel", id],
      ["wait", id],
      ["logs", id],
      ["drain", "n1"],
      ["undrain", "n1"],
    ]) {
      codes.push((await cluster.now.nl(words)).code);
    }

    expect(ran).toMatchObject({ code: 3, stdout: "hi\n" });
    expect(codes).toEqual([0, 143, 0, 0, 0]);
  });

  test.skipIf(isMissing("tmux"))("this client shows the old cluster in nl top", async () => {
    const terminal = await Terminal.open(cluster.lab, cluster.now.env);
    await terminal.type(cluster.now.shellCommand("top"));
    await terminal.press("Enter");

    await terminal.untilShows(/live via n\d/);
    await terminal.type("q");
  });

  if (newer !== undefined) {
    test("this client rejects a field that the old nl would drop", async () => {
      const { code, stdout, stderr } = await cluster.now.nl(["run", ...newer.flags, "--", "true"]);

      expect({ code, stdout }).toEqual({ code: 125, stdout: "" });
      expect(stderr).toMatch(/^error: .*(runs an older nl|feature level).*\nhint: /);
    });
  }

  test(
    "an upgrade node by node under load loses nothing and reruns nothing",
    () => upgradeUnderLoad(cluster, release),
    UPGRADE_MILLIS,
  );
}

const newerFlags = (release: Release) =>
  NEWER_FLAGS.find(({ level }) => level > release.featureLevel);

async function upgradeUnderLoad(cluster: OldCluster, release: Release): Promise<void> {
  const { now, client, witness } = cluster;
  const newer = newerFlags(release);
  const before = await createHistory(cluster, release);
  const expectUnchanged = (serverId: string) =>
    Promise.all(before.work.map((work) => work.expectUnchanged(serverId)));
  const long = await startLongJobs(cluster);
  const load = underLoad(cluster);

  await cluster.upgrade("n1");
  await cluster.makeLeader("n1");
  const env = { NL_ADDR: now.addressOf("n1") };
  const early = newer && (await now.nl(["run", ...newer.flags, "--", "true"], { env }));
  await expectUnchanged("n1");
  for (const id of ["n2", "n3"]) {
    await cluster.upgrade(id);
    await expectUnchanged(id);
  }
  // The worker node, if there is one, is still old.
  const mixed = await readStored(cluster, before.ids);
  const stored = [...before.ids, ...(await storeOnEachNode(cluster))];
  const expected = await readStored(cluster, stored);
  await Promise.all([cluster.upgradeWorker(), ...before.work.map((work) => work.upgrade?.())]);
  await until("the level rises", async () => {
    return (await cluster.status("n3"))?.featureLevel === FEATURE_LEVEL;
  });
  const loadIds = await load.end();
  const later = await runOnNewHost(cluster);
  const liveHosts = long.hosts.filter(isAlive);
  await long.finish();

  if (early !== undefined) {
    expect(early.stderr).toContain(`but the cluster is at level ${release.featureLevel}`);
    expect(early.code).toBe(125);
  }
  expect(later).toMatchObject({ code: 0, stdout: "new\n" });
  expect(liveHosts.length).toBeGreaterThan(0);
  for (const id of [...loadIds, ...long.ids]) {
    expect(await cluster.wait(id)).toMatchObject({ id, state: "completed" });
    expect(witness.starts(id)).toBe(1);
  }
  await until("the old hosts have ended", () => !long.hosts.some(isAlive));
  for (const id of long.ids) expect((await readAllOutput(client, id)).stdout).toBe("begun\ndone\n");
  for (const id of long.readers) expect(await cluster.readArtifact(id)).toBe("input");
  expect(mixed).toEqual(before.stored);
  expect(await readStored(cluster, stored)).toEqual(expected);
  await expectArtifactAsInput(cluster, before.ids.at(-1));
  await expectUnchanged("n1");
  await Promise.all(before.work.map((work) => work.expectToContinue()));
  expect((await now.nl(["cluster", "join", "--revoke", before.token])).code).toBe(0);
  expect((await now.nl(["node", "ls"])).stdout).toMatch(/^n3 .* drain/m);
}

/** Gives the old cluster a history that is also in its snapshots. It leaves n3 drained. */
async function createHistory(cluster: OldCluster, { featureLevel }: Release) {
  const { old, now, client } = cluster;
  const drain = () => client.drainNode({ nodeId: "n3", deadlineMillis: 0, message: "disk" });
  await drain();
  const { stdout: token } = await old.nl(["cluster", "join", "-o", "name"]);
  const failed = await cluster.submit("echo out; echo err >&2; exit 7");
  await cluster.wait(failed);
  const ids = [failed, ...(await storeOnEachNode(cluster))];
  const rows = OLD_WORK.filter(
    ({ level, belowLevel = Infinity }) => level <= featureLevel && featureLevel < belowLevel,
  );
  const work = await Promise.all(rows.map(({ create }) => create(cluster)));
  const { commitIndex } = await until("n1 responds", () => cluster.status("n1"));
  await until("every server has the history in a snapshot", async () => {
    for (let round = 0; round < 10; round++) {
      await client.undrainNode("n3");
      await drain();
    }
    const all = await Promise.all(now.nodeIds.map((id) => cluster.status(id)));
    return all.every((status) => (status?.snapshotIndex ?? 0) >= commitIndex);
  });
  return { token: token.trim(), ids, work, stored: await readStored(cluster, ids) };
}

/** Returns a completed job with output and an artifact for each node that takes jobs. */
function storeOnEachNode(cluster: OldCluster): Promise<readonly string[]> {
  const { hasArtifacts } = cluster;
  const store = async (nodeId: string): Promise<string> => {
    const keep = hasArtifacts ? `echo from ${nodeId} >${ARTIFACT}` : "";
    const fields = { ...cluster.onNode(nodeId), ...(hasArtifacts && WITH_ARTIFACT) };
    const id = await cluster.submit(`seq 1 5000; ${keep}`, fields);
    const { state, detail } = await cluster.wait(id);
    expect({ state, detail }).toEqual({ state: "completed", detail: "" });
    const [stored] = await readStored(cluster, [id]);
    expect(stored?.stdout).toEndWith("\n5000\n");
    expect(stored?.artifact).toBe(hasArtifacts ? `from ${nodeId}\n` : null);
    return id;
  };
  return Promise.all(cluster.workingNodes.map(store));
}

/** A new job on a server depends on one that the old version ran on its worker node. */
async function expectArtifactAsInput({ now, hasWorker }: OldCluster, jobId = ""): Promise<void> {
  if (!hasWorker) return;
  const flags = ["--after", jobId, "--driver", "process", "--require", "node=n1"];
  const dependent = await now.nl(["run", ...flags, "--", "sh", "-c", "cat */*"]);
  expect(dependent).toMatchObject({ code: 0, stdout: "from w1\n" });
}

/** Jobs that run on the old task hosts until `finish` is called. */
async function startLongJobs(cluster: OldCluster) {
  const { lab, now, client, witness, workingNodes } = cluster;
  const signal = lab.path("finish");
  const script = `echo begun; ${witness.script(`until [ -e ${signal} ]; do sleep 0.1; done; echo done`)}`;
  const ids = await Promise.all(
    workingNodes.map((id) => cluster.submit(script, cluster.onNode(id))),
  );
  // A sandbox hides the lab's files, so these wait for their input instead.
  const readers = await Promise.all(
    (cluster.hasArtifacts ? workingNodes : []).map((id) =>
      cluster.submit(
        `cat >${ARTIFACT}`,
        { ...cluster.onNode(id), ...WITH_ARTIFACT },
        { interactive: true },
      ),
    ),
  );
  await until("they run", async () => {
    const found = await Promise.all(readers.map((id) => client.getJob(id)));
    const isReading = found.every((one) => one.ok && one.value.job?.state === "running");
    return isReading && ids.every((id) => witness.starts(id) === 1);
  });
  const keepAlive = setInterval(() => {
    for (const jobId of readers) {
      const nothing = { jobId, offset: 0, data: Buffer.alloc(0), end: false };
      void client.writeInput(nothing, AbortSignal.timeout(SILENT_CLIENT_MILLIS));
    }
  }, KEEP_ALIVE_MILLIS).unref();
  const finish = async (): Promise<void> => {
    clearInterval(keepAlive);
    writeFileSync(signal, "");
    for (const jobId of readers) {
      const input = { jobId, offset: 0, data: Buffer.from("input"), end: true };
      expect(await client.writeInput(input, AbortSignal.timeout(60_000))).toMatchObject({
        ok: true,
      });
      expect(await cluster.wait(jobId)).toMatchObject({ state: "completed" });
    }
  };
  return { ids, readers, hosts: workingNodes.map((id) => now.taskHostPid(id)), finish };
}

/** Each job with its attempts, its output and its artifact. */
const readStored = (cluster: OldCluster, ids: readonly string[]) =>
  Promise.all(
    ids.map(async (id) => {
      const found = await cluster.client.getJob(id);
      if (!found.ok) throw new Error(found.error.message);
      // Old versions do not report these fields, and the copies of the data may move.
      const job = { ...found.value.job, used: undefined, data: undefined, standing: undefined };
      const hasArtifact = (job.spec?.artifacts.length ?? 0) > 0;
      const artifact = hasArtifact ? await cluster.readArtifact(id) : null;
      return { job, artifact, ...(await readAllOutput(cluster.client, id)) };
    }),
  );

/** Several clients submit and await jobs in a loop until they are stopped. */
function underLoad(cluster: OldCluster) {
  const ids: string[] = [];
  let isFinished = false;
  const work = async (): Promise<void> => {
    while (!isFinished || ids.length < LOAD_JOBS_MIN) {
      const id = await cluster.submit(cluster.witness.script("true"));
      ids.push(id);
      await cluster.wait(id);
    }
  };
  const workers = Promise.all([work(), work()]);
  workers.catch(() => undefined);
  return {
    async end(): Promise<readonly string[]> {
      // Each client submits its second job only after its first has finished.
      expect(ids.length, "jobs that finished during the upgrade").toBeGreaterThan(2);
      isFinished = true;
      await workers;
      return ids;
    },
  };
}

/**
 * Runs a job with a field that the old task hosts, which are still running, may not know. The job
 * waits until it was found, because a journal drops the request of a finished task.
 */
async function runOnNewHost(cluster: OldCluster): Promise<Outcome> {
  const found = cluster.lab.path("found-on-new-host");
  const script = `until [ -e ${found} ]; do sleep 0.1; done; echo new`;
  const running = cluster.now.nl(["run", ...PLAIN, "--workdir", "/tmp", "--", "sh", "-c", script]);
  await until("a new task host has the job", () =>
    requestsToHosts(cluster).includes('"workdir":"/tmp"'),
  );
  writeFileSync(found, "");
  return running;
}

/**
 * The start requests that this version's task hosts received. If the release has the same
 * protocol, they are a later generation than its hosts.
 */
function requestsToHosts({ now }: OldCluster): string {
  const journals = new Bun.Glob(`*/*/${JOURNAL_FILE}`).scanSync({ cwd: now.root, absolute: true });
  const isCurrent = (host: string) =>
    basename(host) === currentHostDirectory(readdirSync(dirname(host)));
  const files = [...journals].filter((file) => isCurrent(dirname(file)));
  return files.map((file) => readFileSync(file, "utf8")).join("");
}
