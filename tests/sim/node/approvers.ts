import { assert } from "../../../engine/lib/assert.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import { bindFlow } from "../../../engine/state/flows/bind-flow.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import type { SimCluster } from "../cluster.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { elements, mint, shortSpec } from "./related-jobs.ts";
import { RepeatedCommands } from "./repeated-commands.ts";
import type { SimNode } from "./sim-node.ts";

/** One user approves, one rejects, or two disagree. */
const DECISIONS = [[true], [true], [false], [true, false]] as const;

/** Users who submit steps with `approve`, hold and release them, decide on them and rerun them. */
export class Approvers {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #commands: RepeatedCommands;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom) {
    this.#cluster = cluster;
    this.#random = random;
    this.#commands = new RepeatedCommands(cluster, random);
  }

  start(): void {
    for (let i = 0; i < 3; i++) {
      this.#cluster.time.after(this.#random.between(200, 4_000), () => this.#submitFlow());
    }
  }

  #submitFlow(): void {
    const random = this.#random;
    const spec = {
      ...shortSpec(random),
      approve: "Deploy?",
      ...(random.chance(0.3) && elements(random)),
    };
    const flowTimeoutMillis = random.pick([0, 0, 1_000]);
    const jobs = [
      { name: "build", spec: { ...shortSpec(random), flowTimeoutMillis } },
      { name: "deploy", spec: { ...spec, after: [{ job: "build", when: "any" } as const] } },
    ];
    const flow = bindFlow({ flowId: mint(random), name: "approved", jobs });
    assert(flow.ok, "the second step depends on the first");
    const jobId = flow.value.jobs[1]?.jobId as JobId;
    const body = { kind: "submit-flow", flow: flow.value, mayUseAll: false } as const;
    this.#submit(body, jobId, () => this.#rerun(jobId, spec));
  }

  #rerun(rerunOf: JobId, spec: JobSpec): void {
    const jobId = mint(this.#random);
    const jobs = [{ jobId, spec: encodeSpec(spec), rerunOf }];
    this.#submit({ kind: "submit-jobs", jobs }, jobId, () => {});
  }

  #submit(body: CommandBody, jobId: JobId, onDecided: () => void): void {
    const [first, second] = this.#random.pick(DECISIONS);
    const release = (): void =>
      this.#later({ kind: "release-job", jobId }, () => {
        this.#decide(jobId, first, onDecided);
        if (second !== undefined) this.#decide(jobId, second, () => {});
      });
    this.#commands.until(body, () => this.#later({ kind: "hold-job", jobId }, release));
  }

  #later(body: CommandBody, done: () => void): void {
    this.#cluster.time.after(this.#random.between(10, 400), () => this.#commands.until(body, done));
  }

  #decide(jobId: JobId, isApproved: boolean, done: () => void): void {
    const { observer, time } = this.#cluster;
    time.after(this.#random.between(50, 500), () => {
      if (isApproved) observer.approving(jobId);
      this.#commands.until({ kind: "decide-approval", jobId, isApproved }, (outcome, index) => {
        if (outcome.kind === "ok") {
          observer.acked(index, { kind: isApproved ? "approved" : "rejected", jobId });
        }
        const isEarly =
          outcome.kind === "refused" && outcome.rejection.kind === "approval-not-requested";
        if (isEarly) this.#decide(jobId, isApproved, done);
        else done();
      });
    });
  }
}
