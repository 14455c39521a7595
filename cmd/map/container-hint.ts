import type { Client, WaitElementsResponse } from "../../engine/client/client.ts";
import type { Invocation } from "../cli/invocation.ts";
import type { World } from "../cli/world.ts";
import { isForPeople, outputFormat } from "../print/print.ts";

/** A shorter map is not worth changing. */
const ELEMENTS_MIN = 24;
/** A longer start has pulled the image or fetched inputs, which later starts do not repeat. */
const START_MILLIS_MAX = 1_000;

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
  /** The first element to finish did not wait on its node for a slot. */
  #firstId: string | undefined;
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
    for (const { job } of elements) {
      if (job?.state !== "completed" || job.startedAt === 0) continue;
      this.#firstId ??= job.id;
      this.#completedCount += 1;
      this.#runMillis += job.finishedAt - job.startedAt;
    }
    // Short runs finish first, so wait for a sample that has the long ones too.
    const hasSample = Math.min(next, open[0] ?? next, this.#completedCount) >= ELEMENTS_MIN;
    if (!hasSample || this.#firstId === undefined) return;
    this.#isDecided = true;
    const runMillis = this.#runMillis / this.#completedCount;
    if (runMillis < START_MILLIS_MAX) await this.#compare(this.#firstId, runMillis);
  }

  async #compare(jobId: string, runMillis: number): Promise<void> {
    const { client, world } = this.#options;
    const found = await client.getJob(jobId);
    const { attempts = [], spec } = (found.ok && found.value.job) || {};
    const attempt = attempts.at(-1);
    if (attempt?.driver !== "docker") return;
    if (attempt.startedAt - attempt.assignedAt <= runMillis) return;
    const needsContainer = Boolean(spec?.image) || spec?.driver === "docker";
    this.#beforeWrite();
    world.err(`hint: ${CAUSE}; ${needsContainer ? BATCHES : `${SANDBOX}, or ${BATCHES}`}\n`);
  }
}
