import { expect } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { currentHostDirectory } from "../../../../engine/model/node/host-directories.ts";
import { JOURNAL_FILE } from "../../../../engine/task-host/tasks/journal.ts";
import { isAlive } from "../processes.ts";
import { readAllOutput } from "../read-all-output.ts";
import type { Outcome } from "../run-nl.ts";
import { until } from "../until.ts";
import { ARTIFACT, type OldCluster, WITH_ARTIFACT } from "./old-cluster.ts";
import {
  createHistory,
  expectArtifactAsInput,
  readStored,
  storeOnEachNode,
} from "./old-history.ts";

const LOAD_JOBS_MIN = 11;
/** A task host stops a job whose client has sent nothing for this long. */
const SILENT_CLIENT_MILLIS = 30_000;
const KEEP_ALIVE_MILLIS = 3_000;
const PLAIN = ["--driver", "plain"];

/** Upgrades a cluster of the previous release node by node. */
export async function upgradeUnderLoad(cluster: OldCluster): Promise<void> {
  const { now, client, witness } = cluster;
  const before = await createHistory(cluster);
  const expectUnchanged = (serverId: string) =>
    Promise.all(before.work.map((work) => work.expectUnchanged(serverId)));
  const long = await startLongJobs(cluster);
  const load = underLoad(cluster);

  await cluster.upgrade("n1");
  await cluster.makeLeader("n1");
  await expectUnchanged("n1");
  for (const id of ["n2", "n3"]) {
    await cluster.upgrade(id);
    await expectUnchanged(id);
  }
  // The worker node is still old.
  const mixed = await readStored(cluster, before.ids);
  const stored = [...before.ids, ...(await storeOnEachNode(cluster))];
  const expected = await readStored(cluster, stored);
  await Promise.all([cluster.stopWorker(), ...before.work.map((work) => work.stop?.())]);
  cluster.startWorker();
  for (const work of before.work) work.start?.();
  await cluster.untilRaised();
  const loadIds = await load.end();
  const later = await runOnNewHost(cluster);
  const liveHosts = long.hosts.filter(isAlive);
  await long.finish();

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
    workingNodes.map((id) =>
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

/** The start requests that this version's task hosts received. */
function requestsToHosts({ now }: OldCluster): string {
  const journals = new Bun.Glob(`*/*/${JOURNAL_FILE}`).scanSync({ cwd: now.root, absolute: true });
  const isCurrent = (host: string) =>
    basename(host) === currentHostDirectory(readdirSync(dirname(host)));
  const files = [...journals].filter((file) => isCurrent(dirname(file)));
  return files.map((file) => readFileSync(file, "utf8")).join("");
}
