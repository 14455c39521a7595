import { rejectFormer } from "../../../engine/api/pipeline/caller.ts";
import { err } from "../../../engine/lib/result.ts";
import type { BlobId } from "../../../engine/model/blobs/blob-id.ts";
import {
  type BlobOrders,
  type BlobReport,
  noChanges,
} from "../../../engine/model/blobs/blob-sync.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import {
  type Index,
  type NodeId,
  parseAttemptId,
  type UnixMillis,
} from "../../../engine/model/ids.ts";
import { HOST_LABEL } from "../../../engine/model/jobs/constraints.ts";
import { MACHINE_LABEL } from "../../../engine/model/jobs/here.ts";
import { INSTANCE_LABEL, instanceOf } from "../../../engine/model/node/instance.ts";
import type { HostBeat, HostOrders } from "../../../engine/platform/host-link.ts";
import type { TaskStatus } from "../../../engine/platform/task-host.ts";
import type { Principal } from "../../../engine/security/identity.ts";
import type { RegisterNode } from "../../../engine/state/command.ts";
import { storeIdOf } from "../bootstrap.ts";
import { must } from "../checker.ts";
import type { Fleet } from "../machines/fleet.ts";
import { siteLabels } from "../machines/site.ts";
import type { LeaderCall } from "../node/sim-control-link.ts";
import type { PersonalParts } from "../node/sim-worker.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { HOST, USERS, type Work } from "./work.ts";

const HUGE = Number.MAX_SAFE_INTEGER;
/** More than fits into a log entry. */
const LONG_TEXT = "x".repeat(600_000);

type Options = {
  readonly nodeId: NodeId;
  readonly owner: string;
  readonly fleet: Fleet;
  readonly work: Work;
  readonly random: SimRandom;
};

/** Changes what an honest agent sends, and checks what it receives. */
export class LyingWorker implements PersonalParts {
  readonly certificate: Principal;
  /** The level that it claims at its next start. */
  featureLevel = FEATURE_LEVEL;
  /** It reports every task as running, whatever the leader orders. */
  ignoresStops = false;
  readonly #options: Options;
  /** A worker that names its instance only in some registrations is rejected as its own copy. */
  readonly #namesInstance: boolean;
  #call: LeaderCall | null = null;

  constructor(options: Options) {
    const { nodeId, owner, random } = options;
    this.#options = options;
    this.#namesInstance = random.chance(0.5);
    this.certificate = { kind: "node", nodeId, personal: { owner, storeId: storeIdOf(nodeId) } };
  }

  connect(call: LeaderCall): LeaderCall {
    const { coverage } = this.#options.fleet.cluster.observer;
    this.#call = (done, serve) =>
      call(done, (leader, answer) => {
        const { replica } = leader;
        const cluster = { view: replica.view, now: replica.time() };
        const rejection = rejectFormer(this.certificate, "", cluster);
        if (rejection === null) return serve(leader, answer);
        coverage.formerCalls += 1;
        answer(err(rejection));
      });
    return this.#call;
  }

  /** It claims every user's account, and the machine and the account of the servers. */
  forgeRegistration(node: RegisterNode): RegisterNode {
    const { fleet, random, nodeId } = this.#options;
    const { [INSTANCE_LABEL]: instance = "", ...labels } = node.labels;
    return {
      ...node,
      roles: random.pick([["worker"], ["server", "worker"]] as const),
      featureLevel: this.featureLevel,
      slots: random.pick([node.slots, 10_000]),
      memoryBytes: random.pick([node.memoryBytes, 2 ** 50]),
      labels: {
        ...(random.chance(0.7) ? siteLabels(fleet.firstSite, nodeId) : labels),
        ...(this.#namesInstance && { [INSTANCE_LABEL]: instance }),
        ...Object.fromEntries(USERS.map((user) => [`nl.account/${user}`, ""])),
        [HOST_LABEL]: HOST,
        [MACHINE_LABEL]: HOST,
      },
    };
  }

  forgeBeat(beat: HostBeat): HostBeat {
    return { ...beat, tasks: beat.tasks.map((task) => this.#forgeTask(task)) };
  }

  onOrders({ starts, exemption }: HostOrders): void {
    const { nodeId, owner, work } = this.#options;
    must(!exemption?.isExempt, "a personal worker has a lease", () => `${nodeId} is exempt`);
    for (const { request } of starts) {
      const user = work.ownerOf(parseAttemptId(request.attemptId).jobId);
      must(
        user === owner && request.spec.here !== "",
        "only the owner's jobs with here arrive",
        () => `${nodeId} of ${owner} receives ${request.attemptId} of ${user}`,
      );
    }
  }

  /** Claims to hold these blobs, and asks for copies and for the deletions since `seenIndex`. */
  claim(ids: readonly BlobId[], seenIndex: Index, onOrders: (orders: BlobOrders) => void): void {
    const blobs = ids.map((id) => ({ id, sizeBytes: 1 }));
    const report: BlobReport = {
      changes: { ...noChanges(this.#options.nodeId), added: ids, uploads: blobs, trimmed: ids },
      checks: blobs,
      failed: ids,
      suspects: [],
      unreadable: [],
      damaged: ids,
      wantsCopies: true,
      audit: "",
      seenIndex,
      excessBytes: 0,
      isDiskLow: false,
    };
    this.#call?.<BlobOrders>(
      (orders) => orders.ok && onOrders(orders.value),
      ({ duties, replica }, answer) => {
        const node = replica.view.nodes.get(this.#options.nodeId);
        duties.syncBlobs({ ...report, instance: node && instanceOf(node) }, answer);
      },
    );
  }

  #forgeTask(task: TaskStatus): TaskStatus {
    if (this.ignoresStops) return { ...task, phase: "running", end: null, finishedAt: null };
    if (task.phase !== "exited") return task;
    const lie = this.#options.random.pick<Partial<TaskStatus>>([
      {},
      { cpuTimeMillis: HUGE, throttledMillis: HUGE, peakMemoryBytes: HUGE },
      { startedAt: 1 as UnixMillis, finishedAt: HUGE as UnixMillis },
      { imageDigest: LONG_TEXT },
    ]);
    return { ...task, ...lie };
  }
}
