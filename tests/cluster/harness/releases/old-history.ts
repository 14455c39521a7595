import { expect } from "bun:test";
import type { LocalCluster } from "../local-cluster.ts";
import { readAllOutput } from "../read-all-output.ts";
import { until } from "../until.ts";
import { OldAccess } from "./old-access.ts";
import { ARTIFACT, type OldCluster, WITH_ARTIFACT } from "./old-cluster.ts";
import { OldDeadline } from "./old-deadline.ts";
import { OldDeferredTime } from "./old-deferred-time.ts";
import { OldDefiningFile } from "./old-defining-file.ts";
import { OldEditedUpload } from "./old-edited-upload.ts";
import { OldHeldCursor } from "./old-held-cursor.ts";
import { OldLargeArtifact } from "./old-large-artifact.ts";
import { OldPersonalWorker } from "./old-personal-worker.ts";
import { OldPipelines } from "./old-pipelines.ts";
import { OldResumedStep } from "./old-resumed-step.ts";
import { OldSchedule } from "./old-schedule.ts";
import { OldSharedLoad } from "./old-shared-load.ts";
import { OldStandby } from "./old-standby.ts";
import { OldTeamWork } from "./old-team-work.ts";
import { OldTimedPause } from "./old-timed-pause.ts";
import { OldUpload } from "./old-upload.ts";
import { UpgradedSchedule } from "./upgraded-schedule.ts";

/** What a release stored, in the middle of its use. */
type OldWork = {
  /** Runs whenever the cluster serves during or after the upgrade, with the server to read from. */
  expectUnchanged(serverId: string): Promise<void>;
  /** Stops a node of its own, which holds back the level. */
  stop?(): Promise<void>;
  /** Starts that node with this version. */
  start?(): void;
  /** Runs once, after the level has risen. */
  expectToContinue(): Promise<void>;
  /** Runs for each cluster that was restored from a backup of the release. */
  expectRestored?(program: LocalCluster): Promise<void>;
};

type OldWorkRow = {
  /** The feature level of the first release that stores it. */
  readonly level: number;
  /** Set if the work concerns what releases below this level lack. */
  readonly belowLevel?: number;
  create(cluster: OldCluster): Promise<OldWork>;
};

export type History = Awaited<ReturnType<typeof createHistory>>;

const OLD_WORK: readonly OldWorkRow[] = [
  { level: 3, create: OldAccess.create },
  { level: 6, create: OldSchedule.create },
  { level: 7, create: OldPipelines.create },
  { level: 9, create: OldTeamWork.create },
  { level: 9, belowLevel: 10, create: UpgradedSchedule.create },
  { level: 9, create: OldLargeArtifact.create },
  { level: 10, create: OldSharedLoad.create },
  { level: 10, create: OldDeadline.create },
  { level: 10, belowLevel: 11, create: OldUpload.create },
  { level: 11, belowLevel: 12, create: OldHeldCursor.create },
  { level: 11, create: OldEditedUpload.create },
  { level: 11, create: OldPersonalWorker.create },
  { level: 11, create: OldStandby.create },
  { level: 12, belowLevel: 15, create: OldResumedStep.create },
  { level: 12, create: OldDeferredTime.create },
  { level: 14, create: OldTimedPause.create },
  { level: 15, create: OldDefiningFile.create },
];

/** Gives the old cluster a history that is also in its snapshots. It leaves n3 drained. */
export async function createHistory(cluster: OldCluster, allRows = OLD_WORK) {
  const { featureLevel } = cluster.release;
  const { old, now, client } = cluster;
  const drain = () => client.drainNode({ nodeId: "n3", deadlineMillis: 0, message: "disk" });
  await drain();
  const { stdout: token } = await old.nl(["cluster", "join", "-o", "name"]);
  const failed = await cluster.submit("echo out; echo err >&2; exit 7");
  await cluster.wait(failed);
  const ids = [failed, ...(await storeOnEachNode(cluster))];
  const rows = allRows.filter(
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
export function storeOnEachNode(cluster: OldCluster): Promise<readonly string[]> {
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
export async function expectArtifactAsInput(
  { now, hasWorker }: OldCluster,
  jobId = "",
): Promise<void> {
  if (!hasWorker) return;
  const flags = ["--after", jobId, "--driver", "process", "--require", "node=n1"];
  const dependent = await now.nl(["run", ...flags, "--", "sh", "-c", "cat */*"]);
  expect(dependent).toMatchObject({ code: 0, stdout: "from w1\n" });
}

/** Each job with its attempts, its output and its artifact. */
export const readStored = (cluster: OldCluster, ids: readonly string[]) =>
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
