import { assert } from "../../../engine/lib/assert.ts";
import { type JobId, mintJobId } from "../../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../../engine/model/job-fields/spec-defaults.ts";
import { type JobSpec, WHENS } from "../../../engine/model/job-spec.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import { bindFlow } from "../../../engine/state/flows/bind-flow.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { PROJECT_QUOTA } from "../checkers/jobs/tasks-keep-limits.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { SIM_ITEMS } from "./sim-results.ts";
import { scriptCommand } from "./sim-task.ts";

export type Submission = {
  readonly body: CommandBody;
  readonly jobIds: readonly JobId[];
  /** Must be committed before `body` is proposed. */
  readonly first?: CommandBody;
};

/** Longer than it takes to declare a node lost. */
export const OUTLASTING_MILLIS = 7_000;

/** How long a step waits for an input that cannot be read. It must fail before the run ends. */
export const INPUT_WAIT_MILLIS = 4_000;

/** Jobs that have to do with others: a flow, an array, or one that shares a key or a quota. */
export const relatedJobs = (random: SimRandom): Submission =>
  random.pick([flow, fanOut, chain, array, mapped, mapped, keyed, keyed, keyed, limited])(
    random,
    shortSpec(random),
  );

/** Jobs that outlast the loss of their node, and others that wait for what they hold. */
export function contendingJobs(random: SimRandom): readonly Submission[] {
  return [flow, array, keyed, limited]
    .filter(() => random.chance(0.6))
    .flatMap((kind) => (kind === keyed || kind === limited ? [kind, kind] : [kind]))
    .map((kind) => kind(random, outlastingSpec(random)));
}

export const onceJob = (random: SimRandom): Submission =>
  alone(random, {
    ...shortSpec(random),
    command: scriptCommand({ runMillis: 2_000, exitCode: 0, exitsOnTerm: false }),
    once: true,
  });

function flow(random: SimRandom, firstSpec: JobSpec): Submission {
  const names = ["a", "b", "c", "d"].slice(0, 2 + random.below(3));
  const jobs = names.map((name, i) => {
    const others = names.slice(0, i).filter(() => random.chance(0.6));
    const after = others.map((job) => ({ job, when: random.pick(WHENS) }));
    const many = random.chance(0.15) ? elements(random) : {};
    return { name, spec: { ...(i === 0 ? firstSpec : shortSpec(random)), ...many, after } };
  });
  const cleanup = { name: "cleanup", spec: { ...shortSpec(random), isFinally: true } };
  const flowTimeoutMillis = random.pick([0, 0, 100, 1_000]);
  const steps = [...jobs, ...(random.chance(0.6) ? [cleanup] : [])].map(({ name, spec }) => ({
    name,
    spec: { ...spec, flowTimeoutMillis, allowFailure: random.chance(0.2) },
  }));
  const bound = bindFlow({ flowId: mint(random), name: "flow", jobs: steps });
  assert(bound.ok, "its jobs wait for earlier ones only");
  return {
    body: { kind: "submit-flow", flow: bound.value, mayUseAll: false },
    jobIds: bound.value.jobs.map(({ jobId }) => jobId),
  };
}

function fanOut(random: SimRandom, spec: JobSpec): Submission {
  const array = { count: 0, maxParallel: random.below(3), items: [], only: [], itemsFrom: "list" };
  const after = (job: string) => [{ job, when: "success" } as const];
  const jobs = [
    { name: "list", spec: { ...spec, result: "list.json" } },
    { name: "part", spec: { ...shortSpec(random), array, after: after("list") } },
    {
      name: "merge",
      spec: { ...shortSpec(random), after: after("part"), pendingTimeoutMillis: 1_000 },
    },
  ].map((step) => ({ ...step, spec: { ...step.spec, startTimeoutMillis: INPUT_WAIT_MILLIS } }));
  const bound = bindFlow({ flowId: mint(random), name: "fan-out", jobs });
  assert(bound.ok, "each step depends on the one before it");
  return {
    body: { kind: "submit-flow", flow: bound.value, mayUseAll: false },
    jobIds: bound.value.jobs.map(({ jobId }) => jobId),
  };
}

/** Outside a flow, each job decides on its dependencies by itself. */
function chain(random: SimRandom, firstSpec: JobSpec): Submission {
  const [first, second] = [mint(random), mint(random)];
  const after = [{ job: first, when: random.pick(WHENS) }];
  const jobs = [
    { jobId: first, spec: encodeSpec(firstSpec) },
    { jobId: second, spec: encodeSpec({ ...shortSpec(random), after }) },
  ];
  return { body: { kind: "submit-jobs", jobs }, jobIds: [first, second] };
}

const array = (random: SimRandom, spec: JobSpec): Submission =>
  alone(random, { ...spec, ...elements(random) });

/** The arrays of `nl map` and `--all-nodes`. */
function mapped(random: SimRandom, spec: JobSpec): Submission {
  const base = { count: SIM_ITEMS.length, maxParallel: random.below(3), items: [], only: [] };
  const fails = scriptCommand({ runMillis: random.pick([5, 50]), exitCode: 1, exitsOnTerm: true });
  const stopping = { ...base, count: 24, maxFailures: 1 + random.below(2) };
  const change = random.pick<Partial<JobSpec>>([
    { array: { ...base, itemsHash: "0".repeat(64), only: random.pick([[], [1, 4]]) } },
    { array: { ...base, count: 0, allNodes: true } },
    { array: stopping, command: fails },
  ]);
  return alone(random, { ...spec, ...change });
}

const keyed = (random: SimRandom, spec: JobSpec): Submission =>
  alone(random, {
    ...spec,
    concurrency: { key: "one", overlap: random.pick(["queue", "queue", "replace"]) },
  });

function limited(random: SimRandom, spec: JobSpec): Submission {
  const { project, running } = PROJECT_QUOTA;
  return {
    ...alone(random, { ...spec, labels: { project } }),
    first: { kind: "set-quota", user: `project=${project}`, running, jobs: 0, share: 0 },
  };
}

function alone(random: SimRandom, spec: JobSpec): Submission {
  const jobId = mint(random);
  const jobs = [{ jobId, spec: encodeSpec(spec) }];
  return { body: { kind: "submit-jobs", jobs }, jobIds: [jobId] };
}

export const mint = (random: SimRandom): JobId => mintJobId((n) => random.below(n));

export const elements = (random: SimRandom): Pick<JobSpec, "array"> => ({
  array: { count: 2 + random.below(4), maxParallel: random.below(4), items: [], only: [] },
});

const outlastingSpec = (random: SimRandom): JobSpec => ({
  ...shortSpec(random),
  command: scriptCommand({ runMillis: OUTLASTING_MILLIS, exitCode: 0, exitsOnTerm: false }),
  onLost: random.pick(["fail", "fail", "wait", "rerun"]),
  once: random.chance(0.2),
});

export function shortSpec(random: SimRandom): JobSpec {
  const script = {
    runMillis: random.pick([5, 50, 400]),
    exitCode: random.chance(0.75) ? 0 : 1,
    exitsOnTerm: true,
  };
  return {
    ...SPEC_DEFAULTS,
    name: "related",
    image: "",
    env: {},
    labels: {},
    driver: "plain",
    isOnLostExplicit: true,
    command: scriptCommand(script),
    killGraceMillis: 50,
  };
}
