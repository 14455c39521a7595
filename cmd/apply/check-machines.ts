import type { Client, Node } from "../../engine/client/client.ts";
import { warningTexts } from "../../engine/documents/checks.ts";
import { plainSpec } from "../../engine/documents/jobs/plain-spec.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { MACHINE_LABEL, machineName, offersAccount } from "../../engine/model/jobs/here.ts";
import { hasSeveralMachines, listedMachines } from "../../engine/model/jobs/machine-list.ts";
import type { MachineLoss } from "../../engine/model/node/losses.ts";
import type { ScheduleDefinition } from "../../engine/schedules/model-definition.ts";
import { orFail } from "../cli/nl-failure.ts";
import { newId } from "../jobs/new-id.ts";
import type { Step } from "./plan.ts";

type Location = Pick<JobSpec, "here" | "machine">;

/** A job that lists several machines, and the `accept` of its schedule. */
export type Failover = Location & Pick<ScheduleDefinition, "accept">;

type Options = {
  /** A preview runs no job. */
  readonly isPreview: boolean;
  readonly interrupted: AbortSignal;
};

type Checking = Options & {
  readonly client: Client;
  readonly principal: string;
  readonly nodes: readonly Node[];
  readonly losses: readonly MachineLoss[];
  /** By machine and directory, so that each is tested once. */
  readonly tests: Map<string, Promise<string>>;
};

const WAIT_MILLIS = 10_000;
const POLL_MILLIS = 100;
const PRIORITY_MAX = 100;

export const failoversOf = ({ jobs, accept }: ScheduleDefinition): readonly Failover[] =>
  jobs.flatMap(({ spec: { here, machine } }) =>
    hasSeveralMachines(machine) ? { here, machine, accept } : [],
  );

/** Adds warnings for the schedules that list several machines, but would not fail over. */
export async function withMachineChecks(
  client: Client,
  steps: readonly Step[],
  options: Options,
): Promise<readonly Step[]> {
  if (!steps.some(({ failovers }) => failovers?.length)) return steps;
  const { user } = orFail(await client.whoAmI());
  const { nodes } = orFail(await client.listNodes());
  const losses = orFail(await client.getLosses()).machines;
  const checking = {
    ...options,
    client,
    principal: `user/${user}`,
    nodes,
    losses,
    tests: new Map(),
  };
  return Promise.all(steps.map((step) => withWarnings(step, checking)));
}

async function withWarnings(step: Step, checking: Checking): Promise<Step> {
  const { name: schedule, failovers = [] } = step;
  const findings = await Promise.all(
    failovers.flatMap(({ here, machine: list }) => [
      quorumWarning(list, checking),
      ...listedMachines(list).map((machine) => directoryWarning({ here, machine }, checking)),
    ]),
  );
  const found = [...new Set(findings)]
    .filter(Boolean)
    .map((text) => ({ name: "no-failover", sentence: `schedule ${schedule} ${text}` }) as const);
  const warnings = warningTexts(found, failovers[0] ?? {}).map((message) => ({
    kind: "machine",
    schedule,
    instants: [],
    message,
  }));
  return {
    ...step,
    effects: [...(step.effects ?? []), ...warnings],
    take: async () => [...((await step.take()) ?? []), ...warnings],
  };
}

const nodesOn = (machine: string, { nodes }: Checking): readonly Node[] =>
  nodes.filter(({ labels }) => machineName(labels) === machine);

function quorumWarning(list: string, checking: Checking): string {
  const [first = ""] = listedMachines(list);
  const own = nodesOn(first, checking);
  const loss = checking.losses.find(({ nodes }) => own.some(({ id }) => nodes.includes(id)));
  // There is no report if all nodes but personal workers are on one machine.
  const isFatal = loss?.quorumLost ?? own.some(({ roles }) => roles.includes("server"));
  return isFatal
    ? `cannot fail over if ${first} is lost, because the cluster then has no quorum; that needs servers on three machines: nl help machines`
    : "";
}

async function directoryWarning(location: Location, checking: Checking): Promise<string> {
  const { here, machine } = location;
  const nodes = nodesOn(machine, checking).filter((one) => offersAccount(one, checking.principal));
  // The server warns of a machine without the account.
  if (checking.isPreview || nodes.length === 0) return "";
  if (!nodes.some(({ liveness, eligibility }) => liveness === "alive" && eligibility === "ready")) {
    return notTested(machine, "it is down or drained");
  }
  return checking.tests.getOrInsertComputed(`${machine} ${here}`, () =>
    runTest(location, checking),
  );
}

const notTested = (machine: string, reason: string): string =>
  `was not tested on ${machine} (${reason}); to test it, apply again later`;

/** The job is removed, so that its failure does not appear among the user's own. */
async function runTest({ here, machine }: Location, checking: Checking): Promise<string> {
  const { client, interrupted } = checking;
  const jobId = newId();
  const submitted = await client.submitJob({ jobId, spec: testSpec({ here, machine }) });
  if (!submitted.ok) return notTested(machine, submitted.error.message);
  const signal = AbortSignal.any([interrupted, AbortSignal.timeout(WAIT_MILLIS)]);
  try {
    for (; ; await Bun.sleep(POLL_MILLIS)) {
      const { job } = orFail(await client.getJob(jobId));
      if (job?.state === "completed") return "";
      if (job?.state === "failed") return `would fail on ${machine}: ${job.detail || job.reason}`;
      if (signal.aborted) return notTested(machine, `test job: ${job?.waitingFor || job?.state}`);
    }
  } finally {
    await client.cancelJob(jobId);
    await client.removeJob(jobId);
  }
}

const testSpec = (location: Location): JobSpec => ({
  ...plainSpec(["true"]),
  ...location,
  name: "nl-apply",
  priority: PRIORITY_MAX,
  // A node on another machine may share the directory.
  require: [`${MACHINE_LABEL}=${location.machine}`],
});
