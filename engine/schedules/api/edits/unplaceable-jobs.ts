import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { warningTexts } from "../../../documents/checks.ts";
import { machineName } from "../../../model/jobs/here.ts";
import { missingWorker } from "../../../scheduler/missing-worker.ts";
import type { IdleNodes, UnmetDemand } from "../../../scheduler/unmet-demands.ts";
import { idleNodes } from "../../../scheduler/unmet-demands.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { workersOf } from "../../../state/nodes/personal-workers.ts";
import { type Claim, GPU } from "../../../state/resources/claims.ts";
import { type Demand, readDemand } from "../../../state/store/demand.ts";
import { strandedJobs, strandedText, withdrawnTimes } from "../../scheduler/stranded-jobs.ts";
import { SCHEDULE_CHANGE } from "../../state/changes/schedule-change.ts";
import type { PutSchedule } from "../../state/put-schedule.ts";
import { removedHistory } from "../../state/runs/run-history.ts";
import { type Edit, effectOn } from "./run-effect.ts";

/** The jobs of a command, as the scheduler will see them. */
type Demands = {
  readonly principal: string;
  readonly jobs: readonly { readonly name: string; readonly demand: Demand }[];
};

/** Warns of the jobs that cannot run at all, or not on each of their machines. */
export function placementEffects(
  view: ClusterView,
  put: PutSchedule,
  principal: string,
): readonly RunEffect[] {
  const jobs = put.order.jobs.map(({ name, spec }) => ({
    name,
    demand: readDemand(spec, principal),
  }));
  const demands = { principal, jobs };
  return [...unplaceableJobs(view, put, demands), ...unusableMachines(view, put, demands)];
}

/** The jobs that no present node could run even if it were idle, grouped by the reason. */
function unplaceableJobs(
  view: ClusterView,
  { name: schedule, order }: PutSchedule,
  { principal, jobs: all }: Demands,
): readonly RunEffect[] {
  const unmet = unmetDemands(view);
  const lacks = all.flatMap(({ name, demand }) => {
    return lacksOf(demand, unmet).map((lack) => {
      const nodes = [...view.commonNodes.values(), ...workersOf(view, principal)];
      const remedy = missingWorker(nodes, demand.requirements);
      return { name, ...lack, reason: remedy === null ? lack.reason : `${lack.reason}; ${remedy}` };
    });
  });
  return [...Map.groupBy(lacks, ({ reason }) => reason)].flatMap(([reason, jobs]) => {
    const steps = order.jobs.length === 1 ? "" : `${jobs.map(({ name }) => name).join(", ")} of `;
    const sentence = `no node can run ${steps}schedule ${schedule}, so its runs will wait: ${reason}`;
    const [claim] = jobs.flatMap((job) => job.claim ?? []).sort((a, b) => b.amount - a.amount);
    const messages = warningTexts([{ name: "no-node", sentence }], order);
    return messages.map((message) => ({
      kind: "unplaceable",
      schedule,
      instants: [],
      message,
      claim,
    }));
  });
}

/** The schedules of one batch mostly have equal demands. Valid until the state changes. */
const lastUnmet = new WeakMap<ClusterView, { index: number; uses: number; unmet: UnmetDemand }>();
/** Dry runs change no state, but each can add a demand to the answers that are kept. */
const USES_MAX = 1_000;

function unmetDemands(view: ClusterView): UnmetDemand {
  const last = lastUnmet.get(view);
  if (last?.index === view.appliedIndex && last.uses++ < USES_MAX) return last.unmet;
  const { unmet } = idleNodes(view);
  lastUnmet.set(view, { index: view.appliedIndex, uses: 1, unmet });
  return unmet;
}

/** The listed machines that could not run a job. Otherwise only a failover would reveal them. */
function unusableMachines(
  view: ClusterView,
  { name: schedule, order }: PutSchedule,
  { jobs }: Demands,
): readonly RunEffect[] {
  const known = new Map<string, IdleNodes>();
  const sentences = jobs.flatMap(({ demand }) => {
    return (demand.requirements.machines?.names ?? []).flatMap((machine) => {
      const nodes = known.getOrInsertComputed(machine, () =>
        idleNodes(view, ({ labels }) => machineName(labels) === machine),
      );
      if (nodes.suitableFor(demand).length > 0) return [];
      const reason = nodes.unmet(demand) || "no node for your jobs has that host name";
      return `schedule ${schedule} cannot run on ${machine}: ${reason}; see nl help machines`;
    });
  });
  const warnings = [...new Set(sentences)].map(
    (sentence) => ({ name: "no-failover", sentence }) as const,
  );
  return warningTexts(warnings, order).map((message) => ({
    kind: "machine",
    schedule,
    instants: [],
    message,
  }));
}

export function strandedRun({ view, after }: Pick<Edit, "view" | "after">): readonly RunEffect[] {
  const [job] = strandedJobs(view, after, idleNodes(view));
  const withdrawn = effectOn(
    { of: after, instants: withdrawnTimes(view, after) },
    "replaced",
    "will stop waiting for the former machine, and follow catch_up",
  );
  if (job === undefined) return withdrawn;
  const message = `schedule ${after.id}: later runs cannot start, because ${strandedText(job)}`;
  return [...withdrawn, { kind: "unplaceable", schedule: after.id, instants: [], message }];
}

/** A new schedule continues the runs of a removed one with its name. */
export function strandedRunOfRemoved(
  view: ClusterView,
  { name, order }: PutSchedule,
  principal: string,
): readonly RunEffect[] {
  const history = removedHistory(view, name, principal);
  const removed = history && view.index(SCHEDULE_CHANGE).of(history.id).at(-1)?.before;
  if (!history || !removed) return [];
  const { overlap, jobs } = order;
  const after = {
    ...removed,
    overlap,
    jobs,
    principal,
    createdIndex: history.createdIndex,
    running: [],
  };
  return strandedRun({ view, after });
}

/** Each named resource is checked separately, because the caller may be about to set it. */
function lacksOf(
  demand: Demand,
  unmet: (demand: Demand) => string,
): readonly { readonly reason: string; readonly claim?: RunEffect["claim"] }[] {
  const { key, requirements } = demand;
  const unmetWith = (claims: readonly Claim[]): string =>
    unmet({
      ...demand,
      key: key + JSON.stringify(claims),
      requirements: { ...requirements, claims },
    });
  const gpus = requirements.claims.filter(({ name }) => name === GPU);
  const reason = unmetWith(gpus);
  if (reason !== "") return [{ reason }];
  return requirements.claims
    .map((claim) => ({
      reason: unmetWith([...gpus, claim]),
      claim: { ...claim, amount: Number(claim.amount) },
    }))
    .filter((lack) => lack.reason !== "");
}
