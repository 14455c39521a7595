import { type Exemption, ExemptionWatch } from "../model/node/exemption-watch.ts";
import type { LinkedNode } from "../platform/leader-link.ts";
import type { TaskHost } from "../platform/task-host.ts";
import type { ExecutorSettings } from "./settings.ts";

type Options = { readonly taskHost: TaskHost; readonly settings: ExecutorSettings };

/**
 * Passes leases on to the task host, and tracks whether it has given up its exemption (ADR-0058).
 */
export class HostLease {
  readonly #options: Options;
  /** A host that has just started cannot know that a late exemption is outdated. */
  readonly #exemption = new ExemptionWatch();
  #boundIndex = 0;

  constructor(options: Options) {
    this.#options = options;
  }

  /** The index of the newest lease without an exemption that the task host has applied. */
  get boundIndex(): number {
    return this.#boundIndex;
  }

  /** Takes the leader's response. Returns true if the node has gained or lost the exemption. */
  observe(exemption: Exemption | undefined): boolean {
    const { isExempt } = this.#exemption.current;
    this.#exemption.observe(exemption);
    return this.#exemption.current.isExempt !== isExempt;
  }

  renew(sentAtBootMillis: number, servers: readonly LinkedNode[]): void {
    const { taskHost, settings } = this.#options;
    const { termAfterMillis, killAfterMillis } = settings;
    const exemption = this.#exemption.current;
    const lease = { sentAtBootMillis, termAfterMillis, killAfterMillis, servers, exemption };
    taskHost.renewLease(lease, () => {
      if (!exemption.isExempt) this.#boundIndex = Math.max(this.#boundIndex, exemption.index);
    });
  }
}
