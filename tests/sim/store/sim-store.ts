import { type BlobId, type Holder, OBJECT_STORE } from "../../../engine/model/blobs/blob-id.ts";
import type { BlobOrders, BlobReport } from "../../../engine/model/blobs/blob-sync.ts";
import type { NlError } from "../../../engine/model/error-code.ts";
import { OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import type { Index, NodeId, PeerId } from "../../../engine/model/ids.ts";
import type { Done } from "../../../engine/platform/completion.ts";
import type { TaskRequest } from "../../../engine/platform/task-host.ts";
import { BLOB, type BlobRecord } from "../../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { SimObjectStore } from "../bucket/sim-object-store.ts";
import { lacksSecondCopy, mustBeWithHolders } from "../checkers/store/copies-survive.ts";
import { DrainsKeepData } from "../checkers/store/drains-keep-data.ts";
import { mustHaveInputs, mustHaveRequiredInput } from "../checkers/store/inputs-are-complete.ts";
import {
  mustBeRecorded,
  mustBeUnneeded,
  mustBeUnreferenced,
  mustNotBeHolder,
} from "../checkers/store/referenced-data-stays.ts";
import { leftOver, overLimit } from "../checkers/store/unreferenced-data-is-deleted.ts";
import type { SimCluster } from "../cluster.ts";
import type { Machine } from "../node/machine.ts";
import type { NodeProfile } from "../node/node-profile.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { LeaderCall } from "../node/sim-control-link.ts";
import type { SimNode } from "../node/sim-node.ts";
import type { SimTask } from "../node/sim-task.ts";
import type { SimWorker } from "../node/sim-worker.ts";
import type { Workload } from "../node/workload.ts";
import type { SimProcess } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { BadCopies } from "./bad-copies.ts";
import { BlobDisk, DIVIDED_UPLOAD, sentArchives, WHOLE_UPLOAD } from "./blob-disk.ts";
import { DataFaults } from "./data-faults.ts";
import { DataUsers } from "./data-users.ts";
import { type BlobChange, DeletionWatch } from "./deletion-watch.ts";
import { describeJob, JobHistory } from "./job-history.ts";
import { SimBlobStore, type SimBlobStoreOptions } from "./sim-blob-store.ts";
import type { StorePorts } from "./sim-node-data.ts";
import { dataFlow, MIXED_SIZES } from "./store-workload.ts";

/** One life of the agent of a server or a worker node. */
type Site = {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  readonly process: SimProcess;
  readonly machine: Machine;
};

const LIMITS_BYTES = [2 ** 30, 2 ** 30, 200_000];
/** Where each node has its own limit, the limits from which the nodes of one seed draw. */
const MIXED_LIMITS_BYTES = [[400_000], [400_000, 800_000], [400_000, 2 ** 30], [2 ** 30]];
const DAMAGE_CHANCE = 0.5;
const SCRUB_CHANCE = 0.3;
const UPLOAD_RETRY_MILLIS = 300;

/** The data store of the whole cluster: its disks, its clients and the calls of its checkers. */
export class SimStore {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #limitsBytes: readonly number[];
  readonly #history = new JobHistory();
  readonly #deletions: DeletionWatch;
  readonly #drains: DrainsKeepData;
  readonly #isScrubbed: boolean;
  readonly #isReliable: boolean;
  /** Null in the `node` layer, which would spend its time waiting for repairs. */
  readonly #badCopies: BadCopies | null;
  readonly #bucket: SimObjectStore | null;
  #actors: readonly (DataUsers | DataFaults)[] = [];
  readonly #disks = new Map<Holder, BlobDisk>();
  readonly #sites = new Map<Holder, Site>();
  /** Each record as it was last checked. */
  readonly #records = new Map<BlobId, BlobRecord>();
  /** The view that has applied the most entries. */
  #newest: ClusterView | null = null;
  #checkedIndex = 0;
  #uploading = 0;

  constructor(
    cluster: SimCluster<SimNode>,
    random: SimRandom,
    { isAboutData, hasBucket, storeLimitsBytes, isAboutMachines = false }: NodeProfile,
  ) {
    this.#cluster = cluster;
    this.#random = random;
    this.#isReliable = isAboutMachines;
    this.#isScrubbed = isAboutData && random.chance(SCRUB_CHANCE);
    this.#badCopies = isAboutData ? new BadCopies(cluster, this.#disks, this.#isScrubbed) : null;
    this.#deletions = new DeletionWatch(cluster, this.#disks, this.#history);
    this.#drains = new DrainsKeepData({
      disks: this.#disks,
      coverage: cluster.observer.coverage,
      nowMillis: () => cluster.time.now,
      isDown: (holder) => this.#sites.get(holder)?.process.isDead ?? true,
    });
    this.#bucket = hasBucket ? new SimObjectStore(cluster, random) : null;
    if (this.#bucket !== null) this.#disks.set(OBJECT_STORE, this.#bucket.written);
    this.#limitsBytes =
      storeLimitsBytes ??
      (isAboutData ? random.pick(MIXED_LIMITS_BYTES) : [random.pick(LIMITS_BYTES)]);
  }

  /** Submits flows, the first with an upload. */
  start(workload: Workload): void {
    const { time } = this.#cluster;
    const submit = (upload: BlobId | null): void =>
      workload.submitAndRemove(dataFlow(this.#random, { ...MIXED_SIZES, upload }));
    time.after(this.#random.between(200, 2_000), () => this.upload(submit));
    time.after(this.#random.between(200, 5_000), () => submit(null));
  }

  /** Sends a directory. If it is divided, its archives may arrive at different servers. */
  upload(done: (id: BlobId) => void): void {
    const id = this.#random.chance(0.5) ? DIVIDED_UPLOAD : WHOLE_UPLOAD;
    const archives = sentArchives(id);
    const commands = new RepeatedCommands(this.#cluster, this.#random);
    const finish = (): void => {
      this.#uploading -= 1;
      done(id);
    };
    let unrecorded = archives.length;
    const onRecorded = (): void => {
      unrecorded -= 1;
      if (id === WHOLE_UPLOAD) finish();
      else if (unrecorded === 0)
        commands.until({ kind: "record-upload-list", id, archives }, finish);
    };
    this.#uploading += 1;
    for (const archive of archives) this.#upload(archive, onRecorded);
  }

  has(nodeId: NodeId, id: BlobId): boolean {
    return this.#disks.get(nodeId)?.intact(id) !== undefined;
  }

  /** As `start`, with several users and with faults that aim at their data. */
  startUsersAndFaults(workload: Workload, workers: readonly SimWorker[]): void {
    const [cluster, random, disks] = [this.#cluster, this.#random, this.#disks];
    this.#actors = [
      new DataUsers(cluster, random, this.#history),
      new DataFaults({ cluster, workers, disks, random }),
    ];
    for (const actor of this.#actors) actor.start();
    this.#bucket?.faults.start();
    if (random.chance(0.3)) this.start(workload);
  }

  stop(): void {
    for (const actor of this.#actors) actor.stop();
    this.#bucket?.faults.stop();
  }

  /** The ports for one life of an agent. A copy may have been damaged since the last. */
  open(site: Site, call: LeaderCall): StorePorts {
    const { nodeId, peerId, process, machine } = site;
    this.#sites.set(nodeId, site);
    this.#drains.onStarted(nodeId);
    const [disk, random] = [this.#diskOf(nodeId), this.#random];
    if (!this.#isReliable && disk.blobs.size > 0 && random.chance(DAMAGE_CHANCE)) {
      disk.damage(random.pick([...disk.blobs.keys()]));
      this.#cluster.observer.coverage.damagedBlobs += 1;
    }
    const { network, observer } = this.#cluster;
    const visit: SimBlobStoreOptions["visit"] = (source, read, ids) => {
      if (source === OBJECT_STORE)
        this.#bucket?.read(nodeId, ids, (found) => process.soon(read(found)));
      const other = this.#sites.get(source);
      if (other === undefined) return;
      network.packet(peerId, other.peerId, () => {
        other.process.run(() => {
          const arrive = read(this.#diskOf(other.nodeId));
          network.packet(other.peerId, peerId, () => process.run(arrive));
        });
      });
    };
    const onRemove = (id: BlobId): void => {
      observer.traceLine(() => `${nodeId} deletes ${id}`);
      observer.coverage.removedBlobs += 1;
      if (this.#newest !== null) mustNotBeHolder(this.#newest, nodeId, id);
    };
    const onBadCopy = (holder: BlobDisk): void => {
      observer.coverage[holder === disk ? "damageFoundLocally" : "damageFoundRemotely"] += 1;
    };
    const taskOf: SimBlobStoreOptions["taskOf"] = (attemptId) => machine.host.task(attemptId);
    const sync: StorePorts["sync"] = (report, done) =>
      call(done, (leader, answer) => this.#sync(leader, report, answer));
    return {
      store: new SimBlobStore({ disk, process, random, taskOf, visit, onRemove, onBadCopy }),
      scrubLog: this.#isScrubbed ? disk.scrubLog() : null,
      space: () => disk.space(),
      sync,
      startBucket: (agent, replica) => this.#bucket?.startServer(agent, replica, { sync, visit }),
    };
  }

  /** Like a task host, it returns false if a fault has struck an input since it was verified. */
  unpack(nodeId: NodeId, request: TaskRequest): boolean {
    const disk = this.#diskOf(nodeId);
    if (disk.hasDamagedInput(request)) return false;
    if (request.inputs !== undefined) this.#cluster.observer.coverage.staged += 1;
    mustHaveInputs(request, disk, this.#history);
    return true;
  }

  onForgotten(task: SimTask): void {
    if (this.#newest !== null) mustBeRecorded(this.#newest, task);
  }

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    const checkedIndex = this.#checkedIndex;
    if (view.appliedIndex <= checkedIndex) return;
    [this.#newest, this.#checkedIndex] = [view, view.appliedIndex];
    this.#bucket?.onApplied(view);
    const changed = new Map<BlobId, Index>();
    for (const fact of facts.filter(({ index }) => index > checkedIndex)) {
      if (fact.kind === "feature-level-raised" && fact.featureLevel === OLDEST_LEVEL)
        this.#noteOlderJobs(fact.index, view);
      this.#noteJob(fact, view);
      if (fact.kind !== "record-changed" || fact.recordKind !== BLOB.name) continue;
      if (!changed.has(fact.id as BlobId)) changed.set(fact.id as BlobId, fact.index);
    }
    const changes = [...changed.keys()].flatMap((id): BlobChange | [] => {
      const [before, after] = [this.#records.get(id), view.records(BLOB).get(id)];
      return before && after ? { before, after } : [];
    });
    for (const [id, index] of changed) this.#check(id, index, view);
    this.#deletions.onChanges(changes, view);
    this.#drains.onApplied(view);
  }

  /** Empty when the disks match the state, and every blob has its copies. */
  unmetCondition(view: ClusterView): string {
    if (this.#uploading > 0) return "an upload is not acknowledged";
    if (this.#actors.some(({ unanswered }) => unanswered > 0)) return "a call has no response";
    const disks = this.#disks;
    const badCopy = this.#badCopies?.unmetCondition(view) ?? "";
    return (
      badCopy ||
      lacksSecondCopy(view, disks) ||
      leftOver(view, disks) ||
      overLimit(view, disks) ||
      (this.#bucket?.unmetCondition(view, disks) ?? "")
    );
  }

  #sync(leader: SimNode, report: BlobReport, done: Done<BlobOrders, NlError>): void {
    const onOrders = this.#deletions.onReport(report, leader);
    leader.duties.syncBlobs(report, (orders) => {
      // The facts of the same entries reach the checkers in this turn.
      if (orders.ok) this.#cluster.time.soon(onOrders);
      done(orders);
    });
  }

  /** The frozen machine reports no facts about jobs. */
  #noteOlderJobs(index: Index, view: ClusterView): void {
    for (const { id: jobId, state } of view.jobs.values())
      this.#history.note({ jobId, state, index }, view);
  }

  #noteJob(fact: Fact, view: ClusterView): void {
    if (fact.kind === "job-removed") this.#history.noteDeletion(fact.jobId, fact.index, view);
    if (fact.kind !== "job-changed") return;
    const { jobId, state } = fact;
    const record = view.jobs.get(jobId);
    const isNew = this.#history.get(jobId) === undefined;
    this.#history.note(fact, view);
    const job = this.#history.get(jobId);
    if (isNew && job !== undefined) this.#cluster.observer.traceLine(() => describeJob(job));
    if (job === undefined || state !== "failed" || record?.reason !== "not-started") return;
    this.#cluster.observer.coverage.failedWithoutInputs += 1;
    mustHaveRequiredInput(job, this.#history, record.run?.detail ?? "");
  }

  #check(id: BlobId, index: Index, view: ClusterView): void {
    const { observer } = this.#cluster;
    const [before, blob] = [this.#records.get(id), view.records(BLOB).get(id)];
    observer.traceLine(
      () =>
        `blob ${id}: ${blob?.sizeBytes} bytes of ${blob?.content} ${blob?.attemptId} on ${blob?.holders}`,
    );
    if (blob === undefined) {
      if (before !== undefined) mustBeUnreferenced(view, before);
      this.#records.delete(id);
      return;
    }
    this.#records.set(id, blob);
    mustBeWithHolders(blob, this.#disks);
    this.#drains.onBlob(blob);
    if (blob.holders.length > 1) observer.coverage.copiedBlobs += 1;
    if (!blob.isTrimmed || before?.isTrimmed) return;
    observer.coverage.trimmedBlobs += 1;
    mustBeUnneeded(view, blob, index);
  }

  /** Sends it to any server, and again until it is recorded. */
  #upload(id: BlobId, done: () => void): void {
    const { time, observer, peers } = this.#cluster;
    const peer = this.#random.pick(peers);
    const nodeId = observer.members[peer - 1]?.nodeId;
    this.#cluster.within(peer, ({ keeper }) => {
      if (keeper === null || nodeId === undefined) return;
      const upload = { id, sizeBytes: id === WHOLE_UPLOAD ? 5_000 : 2_500 };
      this.#diskOf(nodeId).write(upload);
      this.#diskOf(nodeId).newUploads.add(id);
      keeper.noteUpload(upload, id !== WHOLE_UPLOAD);
    });
    time.after(UPLOAD_RETRY_MILLIS, () => {
      if (!this.#records.has(id)) return this.#upload(id, done);
      done();
    });
  }

  #diskOf(nodeId: NodeId): BlobDisk {
    const disk = this.#disks.get(nodeId) ?? new BlobDisk(nodeId, this.#drawLimit());
    this.#disks.set(nodeId, disk);
    return disk;
  }

  #drawLimit(): number {
    const [first = 0, ...others] = this.#limitsBytes;
    return others.length === 0 ? first : this.#random.pick(this.#limitsBytes);
  }
}
