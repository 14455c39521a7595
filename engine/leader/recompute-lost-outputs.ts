import type { NodeId, UnixMillis } from "../model/ids.ts";
import { secretsOf } from "../model/job-spec.ts";
import { lostWork } from "../scheduler/lost-work.ts";
import { FLOWS_LEVEL } from "../state/feature-level.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import type { Leadership } from "./leadership.ts";

/** The wait, as a multiple of the lost-node timeout. A restarting node is back by then. */
const TIMEOUT = 3;

/**
 * If a job cannot start because its inputs are on an unresponsive node, reruns the jobs that
 * produced them, on behalf of their submitters.
 */
export class RecomputeLostOutputs {
  readonly #leadership: Leadership;
  readonly #suspects: () => ReadonlySet<NodeId>;

  constructor(leadership: Leadership, suspects: () => ReadonlySet<NodeId>) {
    this.#leadership = leadership;
    this.#suspects = suspects;
  }

  start(): void {
    const { settings } = this.#leadership.options;
    this.#leadership.after(settings.suspectMillis, () => {
      this.#look();
      this.start();
    });
  }

  #look(): void {
    const { replica, settings, logger } = this.#leadership.options;
    const { view } = replica;
    if (view.featureLevel < FLOWS_LEVEL) return;
    const lost = [...view.nodes.values()].filter(({ liveness }) => liveness === "lost");
    const silent = new Set([...this.#suspects(), ...lost.map(({ id }) => id)]);
    const assignedBefore = (replica.time() - TIMEOUT * settings.lostMillis) as UnixMillis;
    for (const { principal, spec, ...ids } of lostWork(view, { silent, assignedBefore })) {
      const job = { ...ids, spec: encodeSpec(spec), secrets: secretsOf(spec) };
      logger.log("info", "rerunning a job whose output is on an unresponsive node", ids);
      // The original job was admitted with these secrets, so its rerun may use them.
      const mayUse = job.secrets.length > 0 ? ({ mayUseAll: true } as const) : {};
      const body = { kind: "submit-jobs", jobs: [job], ...mayUse } as const;
      replica.propose({ principal, body }, () => {});
    }
  }
}
