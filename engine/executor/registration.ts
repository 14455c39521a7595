import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { Index } from "../model/ids.ts";
import { capabilityLabels } from "../model/node/driver-capabilities.ts";
import { limitLabels } from "../model/node/limit-enforcement.ts";
import { registeredDrivers } from "../model/node/registered-drivers.ts";
import type { DriverStatus } from "../platform/task-host.ts";
import type { NodeRecord } from "../state/cluster-state.ts";
import type { RegisterNode } from "../state/command.ts";
import type { ExecutorOptions } from "./executor.ts";
import { RepeatedCall } from "./repeated-call.ts";
import type { TaskTable } from "./task-table.ts";

/**
 * Registers this node and its capabilities, retrying until the replicated table shows them. A node
 * that runs jobs first waits for its task host, which reports the drivers.
 */
export class Registration {
  readonly #options: ExecutorOptions;
  readonly #tasks: TaskTable;
  readonly #onRegistered: () => void;
  readonly #call: RepeatedCall;
  #isUnderWay = false;
  #rejection = "";

  /** `onRegistered` is called once the leader knows this node and would grant it a lease. */
  constructor(options: ExecutorOptions, tasks: TaskTable, onRegistered: () => void) {
    this.#options = options;
    this.#tasks = tasks;
    this.#onRegistered = onRegistered;
    this.#call = new RepeatedCall({
      ...options,
      periodMillis: options.settings.repeatMillis,
      failedMillis: options.settings.failedCallMillis,
      call: () => this.#register(),
    });
  }

  /** Registers if the table's record of this node is out of date. Called on every pass. */
  consider(): void {
    if (this.#isUnderWay || this.#isRegistered()) return;
    this.#isUnderWay = true;
    this.#call.now();
  }

  /** Called when entries were applied, which means that there may be a leader again. */
  trigger(): void {
    if (this.#isUnderWay) this.#call.trigger();
  }

  stop(): void {
    this.#call.stop();
  }

  #register(): void {
    if (this.#isRegistered()) {
      this.#isUnderWay = false;
      this.#call.pause();
      return;
    }
    const node = this.#wanted();
    if (node === null) return;
    this.#options.controlLink.register(node, (answer) => this.#onAnswer(answer));
  }

  #onAnswer(answer: Result<Index, NlError>): void {
    if (answer.ok) {
      this.#call.succeeded();
      this.#onRegistered();
      return;
    }
    const { code, message, hint } = answer.error;
    if (code === "refused" && message !== this.#rejection) {
      this.#rejection = message;
      this.#options.logger.log("error", message, { hint });
    }
    this.#call.failed();
  }

  #isRegistered(): boolean {
    const wanted = this.#wanted();
    const record = this.#options.feed.view.nodes.get(this.#options.nodeId);
    return wanted === null || (record !== undefined && isSame(record, wanted));
  }

  #wanted(): RegisterNode | null {
    const { registration, nodeId } = this.#options;
    if (!registration.roles.includes("worker")) return { ...registration, nodeId, drivers: [] };
    const { drivers } = this.#tasks;
    return drivers && withDrivers({ ...registration, nodeId }, drivers);
  }
}

/** Adds what the task host reports: the usable drivers, what they lack and the limits that they enforce. */
export function withDrivers(
  node: Omit<RegisterNode, "drivers">,
  drivers: readonly DriverStatus[],
): RegisterNode {
  const usable = drivers.filter((driver) => driver.usable);
  const labels = { ...node.labels, ...capabilityLabels(usable), ...limitLabels(drivers) };
  return { ...node, labels, drivers: registeredDrivers(usable.map(({ name }) => name)) };
}

function isSame(record: NodeRecord, wanted: RegisterNode): boolean {
  return record.registered && describe(record) === describe(wanted);
}

function describe(node: Omit<RegisterNode, "nodeId" | "peerId">): string {
  const labels = Object.entries(node.labels).sort(([left], [right]) => (left < right ? -1 : 1));
  return JSON.stringify([
    node.storeId,
    node.roles,
    node.rpcAddress,
    node.httpAddress,
    node.cpuMillis,
    node.memoryBytes,
    node.slots,
    node.drivers,
    labels,
    node.featureLevel,
    node.version,
  ]);
}
