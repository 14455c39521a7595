import { FEATURE_LEVEL } from "../model/feature-level.ts";
import type { Fact } from "../state/fact.ts";
import type { Leadership } from "./leadership.ts";

/**
 * Raises the cluster's feature level to the highest that every node supports. A node with an older
 * nl holds it back, as does one started with `nl agent --hold-level`.
 */
export class RaiseLevel {
  readonly #leadership: Leadership;
  #isUnderWay = false;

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
    const levels = [...view.nodes.values()].map(({ featureLevel }) => featureLevel);
    const featureLevel = Math.min(FEATURE_LEVEL, ...levels);
    if (this.#isUnderWay || featureLevel <= view.featureLevel) return;
    this.#isUnderWay = true;
    logger.log("info", "raising the feature level: every node supports it", { featureLevel });
    this.#leadership.propose({ kind: "raise-feature-level", featureLevel }, (proposed) => {
      this.#isUnderWay = false;
      if (!proposed.ok) this.#pollLater();
    });
  }

  #pollLater(): void {
    if (this.#leadership.hasEnded) return;
    const { membersRetryMillis } = this.#leadership.options.settings;
    this.#leadership.after(membersRetryMillis, () => this.#consider());
  }
}
