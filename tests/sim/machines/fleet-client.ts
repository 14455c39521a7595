import { assert } from "../../../engine/lib/assert.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { CommandBody, Outcome } from "../../../engine/state/command.ts";
import { must } from "../checker.ts";
import type { SimNode } from "../node/sim-node.ts";
import type { Fleet } from "./fleet.ts";
import type { SiteNode } from "./site.ts";

const STEP_MILLIS = 50;
const RETRY_MILLIS = 1_200;
/** Longer than a leave can wait for data, which is ten lost-node timeouts. */
const WAIT_MILLIS_MAX = 60_000;

/** A user who calls the machines that are not lost. Each call advances the time until it returns. */
export class FleetClient {
  readonly #fleet: Fleet;
  readonly principal: string;

  constructor(fleet: Fleet, principal = "user/sim:admin") {
    this.principal = principal;
    this.#fleet = fleet;
  }

  wait(millis: number): void {
    const { time } = this.#fleet.cluster;
    time.runUntil(time.now + millis);
  }

  becomesTrue(withinMillis: number, condition: () => boolean): boolean {
    const { time } = this.#fleet.cluster;
    const endMillis = time.now + withinMillis;
    while (!condition()) {
      if (time.now >= endMillis) return false;
      this.wait(STEP_MILLIS);
    }
    return true;
  }

  /** Fails the run unless `unmet` becomes empty. */
  await(property: string, unmet: () => string): void {
    must(
      this.becomesTrue(WAIT_MILLIS_MAX, () => unmet() === ""),
      property,
      unmet,
    );
  }

  leader(): SimNode {
    this.await("liveness", () => (this.#fleet.leader() === null ? "nobody leads" : ""));
    const peer = this.#fleet.leader();
    const leader = peer === null ? null : this.#fleet.cluster.driver(peer);
    assert(leader !== null, "a leader is running");
    return leader;
  }

  view(): ClusterView {
    return this.leader().replica.view;
  }

  voters(): readonly SiteNode[] {
    const { voters } = this.leader().replica.status().raft.conf;
    return this.#fleet.servers.filter(({ peerId }) => voters.includes(peerId));
  }

  /** Repeats the command until it is acknowledged. Null if that does not happen in time. */
  tryWrite(body: CommandBody, withinMillis: number): Outcome | null {
    const { cluster } = this.#fleet;
    const outcomes: Outcome[] = [];
    let retryAtMillis = 0;
    this.becomesTrue(withinMillis, () => {
      const peer = this.#fleet.leader();
      if (outcomes.length > 0) return true;
      if (peer === null || cluster.time.now < retryAtMillis) return false;
      retryAtMillis = cluster.time.now + RETRY_MILLIS;
      cluster.within(peer, ({ replica }) =>
        replica.propose({ principal: this.principal, body }, (applied) => {
          if (applied.ok) outcomes.push(...applied.value.outcomes);
          else retryAtMillis = 0;
        }),
      );
      return false;
    });
    return outcomes[0] ?? null;
  }

  write(body: CommandBody): Outcome {
    const outcome = this.tryWrite(body, WAIT_MILLIS_MAX);
    must(outcome !== null, "liveness", () => `${body.kind} is not acknowledged`);
    assert(outcome !== null, "a failed check throws");
    return outcome;
  }
}
