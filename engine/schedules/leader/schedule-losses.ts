import type { Machine, Machines } from "../../leader/losses/machines.ts";
import {
  isAvailable,
  type NamesByMachine,
  onlyHolder,
  uploadRecords,
} from "../../leader/losses/only-copies.ts";
import type { ScheduleLosses } from "../../leader/schedule-calls.ts";
import { addToSet } from "../../lib/collections/set-map.ts";
import { offersAccount } from "../../model/jobs/here.ts";
import { awayNodes } from "../../scheduler/away.ts";
import { missingWorker } from "../../scheduler/missing-worker.ts";
import { type IdleNodes, idleNodes } from "../../scheduler/unmet-demands.ts";
import { ownerRights } from "../../state/access/owner-rights.ts";
import type { ClusterView, NodeRecord } from "../../state/cluster-state.ts";
import { decodeSpec } from "../../state/jobs/spec-codec.ts";
import { rejectSecrets } from "../../state/jobs/submit-jobs.ts";
import { summarize } from "../../state/log-command.ts";
import type { AwayCause, AwayNode } from "../../state/nodes/away.ts";
import { workersOf } from "../../state/nodes/personal-workers.ts";
import { type Demand, readDemand } from "../../state/store/demand.ts";
import { blobsOf } from "../../state/uploads/pinned-uploads.ts";
import { strandedJobs, strandedText } from "../scheduler/stranded-jobs.ts";
import { needObstacle } from "../state/may-need.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";

/** What one step or upload depends on. `reason` is empty unless that is unavailable now. */
type Dependency = { readonly reason: string; readonly machines: readonly Machine[] };

type Step = {
  readonly demand: Demand;
  readonly isOnAllNodes: boolean;
  readonly uploads: readonly string[];
};

/** `nl top` repeats the question, and decoding the specs is most of the work. */
const knownSteps = new WeakMap<Schedule, readonly Step[]>();

/** The schedules that cannot run now, and those that cannot run without some machine. */
export function scheduleLosses(view: ClusterView, machines: Machines): ScheduleLosses {
  const active = [...view.records(SCHEDULE).values()].filter(isActive);
  const idle = idleNodes(view);
  const dependenciesOf = dependencyFinder(view, idle, machines);
  const reasons = new Map<string, string>();
  const byMachine: NamesByMachine = new Map();
  for (const schedule of active) {
    const { id, principal } = schedule;
    const dependencies = stepsOf(schedule).flatMap(dependenciesOf);
    const reason = [
      ...(ownerRights(view, principal).maySubmit ? [] : [ownerReason(principal)]),
      ...invalidNeeds(view, schedule),
      ...unusableSecrets(view, schedule),
      ...dependencies.map((one) => one.reason),
      ...strandedJobs(view, schedule, idle).map(strandedText),
    ].find((text) => text !== "");
    if (reason !== undefined) reasons.set(id, reason);
    for (const machine of dependencies.flatMap((one) => one.machines))
      addToSet(byMachine, machine, id);
  }
  return withDependents(active, reasons, byMachine);
}

const ownerReason = (principal: string): string =>
  `${principal.replace("user/", "user ")} is disabled or a viewer (to change the owner: nl apply --take-over)`;

function invalidNeeds(view: ClusterView, schedule: Schedule): readonly string[] {
  return (schedule.needs ?? []).flatMap((name) => {
    const needed = view.records(SCHEDULE).get(name);
    const cause = needed ? needObstacle(view, schedule, needed)?.cause : "that was removed";
    return cause === undefined ? [] : `it needs the schedule ${name}, but ${cause}`;
  });
}

/** A webhook without its secret rejects every call, and so leaves no run that could raise an alert. */
function unusableSecrets(view: ClusterView, schedule: Schedule): readonly string[] {
  const { principal, jobs, webhook } = schedule;
  const mayUseAll = schedule.mayUseAll && ownerRights(view, principal).mayBeAdmin;
  return [...jobs.flatMap(({ secrets }) => secrets), ...(webhook ? [webhook.secret] : [])]
    .filter((name) => rejectSecrets({ state: view, principal }, { secrets: [name] }, mayUseAll))
    .map((name) => `the secret ${name} is missing, or not shared with its owner (nl help secrets)`);
}

/** A schedule stops with each schedule that it needs. Changes both maps. */
function withDependents(
  active: readonly Schedule[],
  reasons: Map<string, string>,
  byMachine: NamesByMachine,
): ScheduleLosses {
  const dependentsOf = dependentsAmong(active);
  // The iteration of a map or set also visits the entries that it adds.
  for (const name of reasons.keys()) {
    for (const id of dependentsOf(name)) reasons.getOrInsert(id, `it needs the schedule ${name}`);
  }
  for (const [machine, names] of byMachine) {
    for (const id of names.values().flatMap(dependentsOf)) names.add(id);
    byMachine.set(machine, names.difference(reasons));
  }
  const stopped = [...reasons].map(([name, reason]) => ({ name, reason }));
  return { stopped: stopped.sort((a, b) => (a.name < b.name ? -1 : 1)), byMachine };
}

const isActive = ({ paused, when, nextAt, webhook }: Schedule): boolean =>
  !paused && (when.kind !== "at" || nextAt !== null || webhook !== undefined);

const stepsOf = (schedule: Schedule): readonly Step[] =>
  knownSteps.getOrInsertComputed(schedule, () =>
    schedule.jobs.map(({ spec }) => {
      // Copied, because decoding attaches an ArrayBuffer to the bytes that would outlive the result.
      const decoded = decodeSpec(new Uint8Array(spec));
      return {
        demand: readDemand(spec, schedule.principal),
        isOnAllNodes: decoded.ok && decoded.value.array?.allNodes === true,
        uploads: blobsOf(spec),
      };
    }),
  );

function dependentsAmong(schedules: readonly Schedule[]): (name: string) => readonly string[] {
  const edges = schedules.flatMap(({ id, needs = [] }) => needs.map((need) => ({ id, need })));
  const byNeed = Map.groupBy(edges, ({ need }) => need);
  return (name) => byNeed.get(name)?.map(({ id }) => id) ?? [];
}

function dependencyFinder(
  view: ClusterView,
  idle: IdleNodes,
  machines: Machines,
): (step: Step) => Dependency[] {
  const known = new Map<string, Dependency>();
  return (step) => [
    known.getOrInsertComputed(`${step.isOnAllNodes} ${step.demand.key}`, () =>
      withWorkerRemedy(view, step.demand, nodeDependency(step, idle, machines)),
    ),
    ...uploadRecords(view, step.uploads).map((blob) =>
      isAvailable(machines, blob)
        ? dependsOn(onlyHolder(machines, blob))
        : unavailable("no node that is up has its upload"),
    ),
  ];
}

function withWorkerRemedy(view: ClusterView, demand: Demand, dependency: Dependency): Dependency {
  if (dependency.reason === "") return dependency;
  const { principal } = demand.requirements;
  const [common, workers] = [[...view.commonNodes.values()], workersOf(view, principal)];
  // The jobs of such a user were meant for a common node, as after a restore on another machine.
  if (workers.length === 0 && common.some((node) => offersAccount(node, principal)))
    return dependency;
  const remedy = missingWorker([...common, ...workers], demand.requirements);
  return remedy === null ? dependency : unavailable(`${dependency.reason}; ${remedy}`);
}

function nodeDependency(step: Step, idle: IdleNodes, machines: Machines): Dependency {
  const suitable = idle.suitableFor(step.demand);
  if (suitable.length === 0) return unavailable(idle.unmet(step.demand) || "no node runs jobs");
  const away = awayNodes({ ...machines.impairments, idle }, step.demand);
  if (away !== null) return unavailable(awayText(away));
  const open = suitable.filter(({ drain }) => drain === null);
  if (step.isOnAllNodes) {
    const down = open.filter(({ id }) => !machines.isUp(id));
    if (down.length > 0) return unavailable(downText(down));
    return { reason: "", machines: open.flatMap(({ id }) => machines.of(id) ?? []) };
  }
  // A node that is low on disk space takes no jobs, so it replaces no other.
  const spacious = open.filter(({ id }) => machines.isUp(id) && machines.hasSpace(id));
  const usable = spacious.length > 0 ? spacious : open;
  // A user's workstation is no machine of the report, but it counts if her job lists it.
  const isWorkstation = ({ id, owner }: NodeRecord): boolean =>
    owner !== undefined && machines.isUp(id) && machines.of(id) === undefined;
  if (step.demand.requirements.machines && usable.some(isWorkstation)) return dependsOn(undefined);
  return dependsOn(machines.onlyOneWith(usable.map(({ id }) => id)));
}

/** Names the first cause that nobody has intended. */
function awayText(away: readonly AwayNode[]): string {
  const nodesThatAre = (wanted: AwayCause): readonly NodeRecord[] =>
    away.filter(({ cause }) => cause === wanted).map(({ node }) => node);
  const [down, full] = [nodesThatAre("offline"), nodesThatAre("low on disk space")];
  if (down.length > 0) return downText(down);
  if (full.length > 0) return `${subject(full)} low on disk space`;
  return `${subject(nodesThatAre("drained"))} drained`;
}

function downText(down: readonly NodeRecord[]): string {
  const isPersonal = down.some(({ owner }) => owner);
  return `${subject(down)} down${isPersonal ? " (to start a personal worker: nl worker up)" : ""}`;
}

const subject = (nodes: readonly NodeRecord[]): string =>
  `${summarize(nodes, ({ id }) => id)} ${nodes.length === 1 ? "is" : "are"}`;

const unavailable = (reason: string): Dependency => ({ reason, machines: [] });

const dependsOn = (machine: Machine | undefined): Dependency => ({
  reason: "",
  machines: machine === undefined ? [] : [machine],
});
