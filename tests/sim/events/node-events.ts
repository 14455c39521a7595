import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import { CLUSTER_EVENT } from "../../../engine/state/events/cluster-event.ts";
import { NODE_HEALTH } from "../../../engine/state/events/node-health.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { NOTIFICATION, storedContent } from "../../../engine/state/notifications/notification.ts";
import { must } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import type { Machine } from "../node/machine.ts";
import { type NodeProfile, nodeProfile, type ScheduleWorkload } from "../node/node-profile.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { TeamChanges } from "./team-changes.ts";

/** The worlds of the `events` layer: the usual faults, few jobs, a team and a receiver of node alerts. */
export const eventsProfile = (random: SimRandom): NodeProfile => ({
  ...nodeProfile(random),
  featureLevel: FEATURE_LEVEL,
  isUpgraded: false,
  jobCount: 2,
  relatedShare: 0,
  workerCount: 1,
  isAboutQueues: false,
  schedules: NodeEvents,
});

/** Checks that no leader repeats or loses what an earlier one has reported. */
class NodeEvents implements ScheduleWorkload {
  readonly #cluster: SimCluster<SimNode>;
  readonly #machines: readonly Machine[];
  readonly #commands: RepeatedCommands;
  readonly #teams: TeamChanges;
  readonly #events = new Set<string>();
  readonly #notifications = new Set<string>();
  /** By node for statuses, and by node and kind for alerts. */
  readonly #lastStates = new Map<string, string>();

  constructor(cluster: SimCluster<SimNode>, random: SimRandom, machines: readonly Machine[]) {
    this.#cluster = cluster;
    this.#machines = machines;
    this.#commands = new RepeatedCommands(cluster, random);
    this.#teams = new TeamChanges(cluster, random);
  }

  start(): void {
    this.#teams.start();
    this.#commands.until(
      { kind: "set-node-receiver", to: "command", format: "", secret: "" },
      () => {},
    );
  }

  stop(): void {
    this.#teams.stop();
    // The nemesis leaves a wrong clock as it is, and its alert then rightly stays.
    for (const { clock } of this.#machines) clock.wallOffsetMillis = 0;
  }

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    if (!facts.some(({ kind }) => kind === "record-changed")) return;
    this.#teams.onFacts(facts, view);
    for (const { id, kind, nodeId, state } of view.records(CLUSTER_EVENT).values()) {
      if (!this.#events.has(id)) this.#mustChange(`${nodeId} ${kind}`, state);
      this.#events.add(id);
    }
    for (const notification of view.records(NOTIFICATION).values()) {
      const subject = storedContent(notification)?.subject;
      if (subject?.kind !== "node" || this.#notifications.has(notification.id)) continue;
      this.#notifications.add(notification.id);
      this.#mustChange(`${subject.alert.node} ${subject.alert.kind}`, subject.alert.state);
      this.#cluster.observer.coverage.nodeAlerts += 1;
    }
  }

  unmetCondition(view: ClusterView): string {
    const lost = [...this.#events].find((id) => !view.records(CLUSTER_EVENT).has(id));
    if (lost !== undefined) return `event ${lost} is lost`;
    const open = [...this.#lastStates].find(([, state]) => ["firing", "down"].includes(state));
    if (open !== undefined) return `${open[0]} is still ${open[1]}`;
    if (view.records(NODE_HEALTH).size !== view.nodes.size) return "a node is not recorded";
    if (view.records(NOTIFICATION).size > 0) return "a notification is still pending";
    return this.#teams.unmetCondition();
  }

  #mustChange(key: string, state: string): void {
    const before = this.#lastStates.get(key) ?? "resolved";
    must(state !== before, "each change is reported once", () => `${key} is ${state} again`);
    this.#lastStates.set(key, state);
  }
}
