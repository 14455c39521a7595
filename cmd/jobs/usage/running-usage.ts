import type { Client, Job, JobUsage } from "../../../engine/client/client.ts";

/** The live usage of running jobs, fetched once and only if a listed job runs. */
export class RunningUsage {
  readonly #client: Pick<Client, "getLiveUsage">;
  #byJob: ReadonlyMap<string, JobUsage> | null = null;

  constructor(client: Pick<Client, "getLiveUsage">) {
    this.#client = client;
  }

  /** A failure leaves the usage unknown. */
  async load(jobs: readonly Job[]): Promise<void> {
    if (this.#byJob !== null || !jobs.some(({ state }) => state === "running")) return;
    const usage = await this.#client.getLiveUsage();
    this.#byJob = new Map(usage.ok ? usage.value.jobs.map((one) => [one.jobId, one]) : []);
  }

  readonly of = ({ id, state }: Job): JobUsage | undefined =>
    state === "running" ? this.#byJob?.get(id) : undefined;
}
