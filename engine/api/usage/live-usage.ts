import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import type {
  GetLiveUsageResponse,
  JobUsage,
  NodeUsage,
  ReadUsageResponse,
  TaskUsage,
} from "../../../proto/gen/nl/v1/usage.ts";
import type { Ok } from "../../lib/result.ts";
import { ok, orNull } from "../../lib/result.ts";
import { formatPrincipal } from "../../security/identity.ts";
import type { ClusterView, NodeRecord } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { ApiDeps } from "../pipeline/context.ts";

type Deps = Pick<ApiDeps, "nodeId" | "replica" | "leaderLink" | "readLocalUsage"> & {
  readonly platform: Pick<ApiDeps["platform"], "clock">;
};

/** Callers share one round of queries for this long, so their number adds no load on the nodes. */
const SHARED_MILLIS = 1_000;
/** The usage of a node that takes longer is unknown. */
const ANSWER_MILLIS = 1_500;
const UNKNOWN: ReadUsageResponse = { tasks: [] };

/** Collects the live usage of all nodes on demand. Nothing is sent while nobody reads it. */
export class LiveUsage {
  readonly #deps: Deps;
  #round: Promise<GetLiveUsageResponse> | null = null;
  #expiresAtMillis = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  read(): Promise<GetLiveUsageResponse> {
    const { clock } = this.#deps.platform;
    if (this.#round !== null && clock.monotonicMillis() < this.#expiresAtMillis) return this.#round;
    const startedAtMillis = clock.monotonicMillis();
    this.#expiresAtMillis = Number.POSITIVE_INFINITY;
    this.#round = this.#collect().finally(() => {
      this.#expiresAtMillis = startedAtMillis + SHARED_MILLIS;
    });
    return this.#round;
  }

  async #collect(): Promise<GetLiveUsageResponse> {
    const { replica, platform } = this.#deps;
    const measuredAt = platform.clock.now();
    const nodes = [...replica.view.nodes.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
    const answers = await Promise.all(
      nodes.map(async (node) => ({ node, local: await this.#query(node) })),
    );
    const { view } = replica;
    return {
      nodes: answers.map(({ node, local }) => nodeUsage(view, node, local)),
      jobs: answers
        .flatMap(({ node, local }) => jobUsages(view, node, local))
        .sort((a, b) => (a.attemptId < b.attemptId ? -1 : 1)),
      measuredAt,
    };
  }

  async #query(node: NodeRecord): Promise<ReadUsageResponse> {
    const { nodeId, leaderLink } = this.#deps;
    if (node.id === nodeId) return (await readLocalUsage(this.#deps)).value;
    if (!node.registered || node.liveness === "lost") return UNKNOWN;
    const { path, requestSerialize } = NodesService.readLocalUsage;
    const call = {
      principal: formatPrincipal({ kind: "node", nodeId }),
      credential: null,
      method: path,
      request: requestSerialize({}),
      timeoutMillis: ANSWER_MILLIS,
    };
    return new Promise((resolve) => {
      leaderLink.call({ nodeId: node.id, address: node.rpcAddress }, call, (answer) =>
        resolve(answer.ok ? decodeUsage(answer.value) : UNKNOWN),
      );
    });
  }
}

export async function readLocalUsage(
  deps: Pick<Deps, "readLocalUsage">,
): Promise<Ok<ReadUsageResponse>> {
  const local = await deps.readLocalUsage();
  return ok({ ...local, tasks: [...local.tasks] });
}

/** An invalid response from a worker node must not stop a server. */
const decodeUsage = (bytes: Uint8Array): ReadUsageResponse =>
  orNull(() => NodesService.readLocalUsage.responseDeserialize(Buffer.from(bytes))) ?? UNKNOWN;

function nodeUsage(view: ClusterView, node: NodeRecord, local: ReadUsageResponse): NodeUsage {
  const held = view.heldOn(node.id);
  return {
    nodeId: node.id,
    cpuMillis: node.cpuMillis,
    memoryBytes: node.memoryBytes,
    cpuReservedMillis: held.cpuMillis,
    memoryReservedBytes: held.memoryBytes,
    cpuUsedMillis: local.cpuUsedMillis,
    memoryUsedBytes: local.memoryUsedBytes,
    diskFreeBytes: local.diskFreeBytes,
    storeLimitBytes: local.storeLimitBytes,
  };
}

/** The replicated state decides what runs where, so a node can report only on its own attempts. */
function jobUsages(view: ClusterView, node: NodeRecord, local: ReadUsageResponse): JobUsage[] {
  const tasks = new Map<string, TaskUsage>(local.tasks.map((task) => [task.attemptId, task]));
  return view.liveAttempts(node.id).flatMap(({ id, jobId, state }) => {
    const job = view.jobs.get(jobId);
    if (state !== "running" || job === undefined) return [];
    const { resources } = specOf(job.spec);
    return {
      ...tasks.get(id),
      jobId,
      attemptId: id,
      nodeId: node.id,
      cpuReservedMillis: resources.cpuMillis,
      memoryReservedBytes: resources.memoryBytes,
    };
  });
}
