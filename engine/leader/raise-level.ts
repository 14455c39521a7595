import { FEATURE_LEVEL } from "../model/feature-level.ts";
import { isLevelHeld } from "../state/cluster/level-hold.ts";
import type { Fact } from "../state/fact.ts";
import type { Leadership } from "./leadership.ts";

/**
 * Raises the cluster's feature level to the highest that every node supports. A node with an older
 * nl holds it back, as do a server with `--hold-level`, an unfinished rolling upgrade, and work that
 * needs the present level.
 */
export class RaiseLevel {
  readonly #leadership: Leadership;
  #isUnderWay = false;
  /** The work that the log has named. */
  #awaited = "";

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
    this.#consider();
  }

  onFacts(facts: readonly Fact[]): void {
    if (facts.some(({ kind }) => kind === "node-changed" || kind === "node-removed")) {
      this.#consider();
    }
  }

  #consider(): void {
    const { replica, logger } = this.#leadership.options;
    const { view } = replica;
    const levels = [...view.commonNodes.values()].map(({ featureLevel }) => featureLevel);
    const featureLevel = Math.min(FEATURE_LEVEL, ...levels);
    if (this.#isUnderWay || featureLevel <= view.featureLevel) return;
    this.#isUnderWay = true;
    const trustedSince = this.#leadership.options.trustedSince?.() ?? 0;
    if (isLevelHeld(view, { now: replica.clockTime(), trustedSince })) {
      this.#pollLater();
      return;
    }
    const awaited = view.upward.awaitedWork(view);
    if (awaited !== null) {
      if (awaited !== this.#awaited)
        logger.log("warn", `the feature level cannot rise yet: ${awaited}`);
      this.#awaited = awaited;
      this.#pollLater();
      return;
    }
    logger.log("info", "raising the feature level: every node supports it", { featureLevel });
    this.#leadership.propose({ kind: "raise-feature-level", featureLevel }, (proposed) => {
      if (proposed.ok) this.#isUnderWay = false;
      else this.#pollLater();
    });
  }

  #pollLater(): void {
    const { membersRetryMillis } = this.#leadership.options.settings;
    this.#leadership.after(membersRetryMillis, () => {
      this.#isUnderWay = false;
      this.#consider();
    });
  }
}
