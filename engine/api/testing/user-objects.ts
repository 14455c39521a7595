import type { GrpcClient } from "../../client/grpc-client.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { SCHEDULE_DEFAULTS, type ScheduleDefinition } from "../../schedules/model/schedule.ts";
import { newJobId, specOf, value } from "./live-cluster.ts";

/** Set in the environment of every job, schedule and template created here. */
export const PASSWORD = "hunter2";

export const PRIVATE_SPEC: JobSpec = { ...specOf("exit", "0"), env: { PASSWORD } };

export const scheduleOf = (name: string, spec = PRIVATE_SPEC): ScheduleDefinition => ({
  ...SCHEDULE_DEFAULTS,
  name,
  jitterMillis: 0,
  paused: null,
  accept: "empty-sandbox",
  when: { kind: "cron", cron: "@yearly" },
  jobs: [{ name, spec }],
});

/** Makes a new object of one user with each call, and returns what names it. */
export class Objects {
  readonly user: string;
  readonly #client: GrpcClient;
  /** Submitters cannot create templates. */
  readonly #operator: GrpcClient;

  constructor(user: string, client: GrpcClient, operator: GrpcClient) {
    this.user = user;
    this.#client = client;
    this.#operator = operator;
  }

  /** Creates a finished job. */
  async job(change: Partial<JobSpec> = {}): Promise<string> {
    const { jobId } = value(
      await this.#client.submitJob({ jobId: newJobId(), spec: { ...PRIVATE_SPEC, ...change } }),
    );
    value(await this.#client.waitJob(jobId, AbortSignal.timeout(50_000)));
    return jobId;
  }

  /** Creates a finished array. */
  array(): Promise<string> {
    return this.job({ array: { count: 1, maxParallel: 0, items: [], only: [] } });
  }

  async flow(): Promise<string> {
    const jobs = [{ name: "a", spec: PRIVATE_SPEC }];
    return value(await this.#client.submitFlow({ flowId: newJobId(), name: "f", jobs })).flowId;
  }

  async schedule(): Promise<string> {
    const name = newJobId();
    value(await this.#client.putSchedule(scheduleOf(name), false));
    return name;
  }

  /** Creates a schedule that has a run. */
  async startedSchedule(): Promise<string> {
    const name = await this.schedule();
    value(await this.#client.runSchedule(name, newJobId()));
    return name;
  }

  async secret(): Promise<string> {
    const name = newJobId();
    value(await this.#client.setSecret({ name, value: Buffer.from(PASSWORD), users: [] }));
    return name;
  }

  async template(): Promise<string> {
    const name = newJobId();
    const definition = JSON.stringify({ run: "true", env: { PASSWORD } });
    value(await this.#operator.putTemplate({ name, definition }));
    return name;
  }

  /** Creates an upload of twelve bytes. */
  async upload(): Promise<string> {
    const data = Buffer.from(newJobId());
    const hash = new Bun.CryptoHasher("sha256").update(data).digest("hex");
    value(await this.#client.putUpload({ hash, totalBytes: data.length, offset: 0, data }));
    return hash;
  }

  async token(): Promise<string> {
    const made = await this.#client.createToken({ user: "", role: "viewer", lifetimeMillis: 0 });
    return `token/${value(made).tokenId}`;
  }
}
