import type { Client, Job, WaitElementsResponse } from "../../engine/client/client.ts";
import { needsOwnContainer } from "../../engine/model/needs-own-container.ts";
import { specFromMessage } from "../../engine/model/wire/spec-message.ts";
import type { Invocation } from "../cli/invocation.ts";
import type { World } from "../cli/world.ts";
import { isForPeople, outputFormat } from "../print/print.ts";

/** A shorter map is not worth changing. */
const ELEMENTS_MIN = 24;

const CAUSE = "starting containers takes most of this map's time";
const BATCHES = "give each run more work, for example several items with -n N";
const SANDBOX = "use the nodes' own programs with --driver process";

type Options = {
  readonly client: Pick<Client, "getJob">;
  readonly invocation?: Invocation;
  readonly world: World;
};

/** Prints what is faster, once, if a map's first containers take longer to start than to run. */
export class ContainerHint {
  readonly #options: Options;
  readonly #beforeWrite: () => void;
  #isDecided: boolean;
  /** The first element to finish did not wait on its node for a slot, but may have for the image. */
  #first: Job | undefined;
  /** An element that started on that node afterwards had the image, but may have waited for a slot. */
  #later: Job | undefined;
  #completedCount = 0;
  #runMillis = 0;

  constructor(options: Options, beforeWrite: () => void) {
    const { invocation } = options;
    this.#options = options;
    this.#beforeWrite = beforeWrite;
    this.#isDecided = invocation !== undefined && !isForPeople(outputFormat(invocation));
  }

  async review({ elements, next, open }: WaitElementsResponse): Promise<void> {
    if (this.#isDecided) return;
    for (const { job } of elements) if (job?.state === "completed") this.#add(job);
    // Short runs finish first, so wait for a sample that has the long ones too.
    const hasSample = Math.min(next, open[0] ?? next, this.#completedCount) >= ELEMENTS_MIN;
    if (!hasSample || this.#first === undefined || this.#later === undefined) return;
    this.#isDecided = true;
    const first = await this.#readIfSlowToStart(this.#first);
    if (first === null || (await this.#readIfSlowToStart(this.#later)) === null) return;
    const needsContainer = Boolean(first.spec?.image) || first.spec?.driver === "docker";
    const remedy = needsContainer ? BATCHES : `${SANDBOX}, or ${BATCHES}`;
    this.#beforeWrite();
    this.#options.world.err(`hint: ${CAUSE}; ${remedy}\n`);
  }

  #add(job: Job): void {
    this.#first ??= job;
    if (job.nodeId === this.#first.nodeId && job.startedAt > this.#first.finishedAt) {
      this.#later = job;
    }
    this.#completedCount += 1;
    this.#runMillis += job.finishedAt - job.startedAt;
  }

  /** The whole element, if its container took longer to start than an average one runs. */
  async #readIfSlowToStart({ id }: Job): Promise<Job | null> {
    const found = await this.#options.client.getJob(id);
    const job = found.ok ? found.value.job : undefined;
    const attempt = job?.attempts.at(-1);
    if (job?.spec === undefined || attempt?.driver !== "docker") return null;
    // In a reused container, the time before the start is a wait for a slot.
    const spec = specFromMessage(job.spec);
    if (!spec.ok || !needsOwnContainer(spec.value)) return null;
    const startMillis = attempt.startedAt - attempt.assignedAt;
    return startMillis > this.#runMillis / this.#completedCount ? job : null;
  }
}
