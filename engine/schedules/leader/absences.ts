import type { Leadership } from "../../leader/leadership.ts";
import type { WatchNodes } from "../../leader/watch-nodes.ts";
import type { NodeId } from "../../model/ids.ts";
import { awayNodes, namesMissingNode } from "../../scheduler/away.ts";
import { type IdleNodes, idleNodes } from "../../scheduler/unmet-demands.ts";
import type { ClusterView, NodeRecord } from "../../state/cluster-state.ts";
import { decodeSpec } from "../../state/jobs/spec-codec.ts";
import { summarize } from "../../state/log-command.ts";
import { type AwayNode, awayAmong } from "../../state/nodes/away.ts";
import { type Demand, readDemand } from "../../state/store/demand.ts";
import { withdrawnTimes } from "../scheduler/stranded-jobs.ts";
import type { NoteAbsence } from "../state/absence.ts";
import { SCHEDULE_HEALTH } from "../state/alerts/schedule-health.ts";
import type { Schedule } from "../state/schedule.ts";
import type { WithdrawRun } from "../state/withdraw-run.ts";

export type Contacts = Pick<WatchNodes, "heard"> & {
  readonly suspects: () => ReadonlySet<NodeId>;
  readonly lowOnDisk: () => ReadonlySet<NodeId>;
};

type Step = {
  readonly demand: Demand;
  readonly isFirst: boolean;
  /** It has `pending_timeout`, which must count from its time. */
  readonly limitsItsWait: boolean;
};

/** `nodes` is empty if the step's nodes were removed or renamed. */
type AwayStep = { readonly demand: Demand; readonly nodes: readonly AwayNode[] };

type Survey = {
  readonly atMillis: number;
  readonly silent: ReadonlySet<NodeId>;
  /** A new leader cannot tell yet whether the others are silent or full, so no absence ends for them. */
  readonly silentOrUnheard: ReadonlySet<NodeId>;
  readonly lowOnDisk: ReadonlySet<NodeId>;
  readonly hasClosedNode: boolean;
  readonly removedAt: number;
  /** The cluster has a token for temporary workers. */
  readonly expectsTemporary: boolean;
  /** By the key of a demand: whether it names a node that the cluster does not have. */
  readonly missing: Map<string, boolean>;
  idle?: IdleNodes;
};

/** Which nodes suit a step also depends on records that announce no change of a node. */
const SURVEY_MILLIS = 1_000;

/** Finds the steps that are away: no node could start them, even if it were idle. */
export class Absences {
  readonly #leadership: Leadership;
  readonly #contacts: Contacts;
  readonly #startedAtMillis: number;
  readonly #steps = new WeakMap<Schedule["jobs"], readonly Step[]>();
  #survey: Survey | null = null;

  constructor(leadership: Leadership, contacts: Contacts) {
    this.#leadership = leadership;
    this.#contacts = contacts;
    this.#startedAtMillis = leadership.options.clock.monotonicMillis();
  }

  onNodesChanged(): void {
    this.#survey = null;
  }

  /** Null if the schedule's record is current. An absence that concerns no run costs no entry. */
  changeOf(schedule: Schedule, isDue: boolean): NoteAbsence | WithdrawRun | null {
    const { id: name, absence, revision } = schedule;
    const { view } = this.#leadership.options.replica;
    const hasJobs = view.scheduledJobs(schedule).unfinished.size > 0;
    if (!(isDue || absence || hasJobs)) return null;
    const [instant] = hasJobs ? withdrawnTimes(view, schedule) : [];
    if (instant !== undefined) return { kind: "withdraw-run", name, revision, instant };
    const { awaited, holdsFirstSteps } = this.#observe(schedule);
    const isCurrent =
      awaited === (absence?.awaited ?? "") &&
      holdsFirstSteps === (absence?.holdsFirstSteps ?? false);
    return isCurrent ? null : { kind: "note-absence", name, awaited, holdsFirstSteps };
  }

  #observe(schedule: Schedule): Pick<NoteAbsence, "awaited" | "holdsFirstSteps"> {
    if (schedule.overlap === "allow" && schedule.catchUpMax > 0)
      return { awaited: "", holdsFirstSteps: false };
    const steps = this.#steps.getOrInsertComputed(schedule.jobs, () => stepsOf(schedule));
    const awaitedBy = (step: Step): AwayStep | null => this.#awaited(schedule, step);
    const first = steps.filter(({ isFirst }) => isFirst).map(awaitedBy);
    const holdsFirstSteps = first.length > 0 && !first.includes(null);
    const awaited = (holdsFirstSteps ? first : steps.map(awaitedBy)).flatMap((one) => one ?? []);
    return { awaited: describe(awaited), holdsFirstSteps };
  }

  /** Null if the step is submitted on time. */
  #awaited(schedule: Schedule, { demand, limitsItsWait }: Step): AwayStep | null {
    if (limitsItsWait) return null;
    const { view } = this.#leadership.options.replica;
    const survey = this.#currentSurvey();
    // The next temporary worker may have the label or the host name that no node has now.
    const mayLackNode = !(survey.expectsTemporary && suitsTemporaryWorker(demand));
    const isMissing = survey.missing.getOrInsertComputed(
      demand.key,
      () => mayLackNode && namesMissingNode(view, demand),
    );
    if (isMissing) return { demand, nodes: [] };
    const down = schedule.absence ? survey.silentOrUnheard : survey.silent;
    const mayBeRemoved = mayLackNode && survey.removedAt > lastWorkedAt(view, schedule);
    if (down.size === 0 && !survey.hasClosedNode && !mayBeRemoved) return null;
    survey.idle ??= idleNodes(view);
    const nodes = awayNodes({ idle: survey.idle, down, lowOnDisk: survey.lowOnDisk }, demand);
    // A temporary worker does not return. A waiting job is what causes another to be started.
    if (nodes === null || nodes.some(({ node }) => node.isTemporary)) return null;
    return nodes.length > 0 || mayBeRemoved ? { demand, nodes } : null;
  }

  #currentSurvey(): Survey {
    const { replica, clock, settings } = this.#leadership.options;
    const { view } = replica;
    const atMillis = clock.monotonicMillis();
    if (this.#survey && atMillis - this.#survey.atMillis < SURVEY_MILLIS) return this.#survey;
    // A silent node becomes a suspect only at the next check.
    const newMillis = settings.suspectMillis + 2 * settings.watchMillis;
    const isNew = atMillis - this.#startedAtMillis < newMillis;
    const unheard = isNew ? this.#contacts.heard().filter(({ beat }) => beat === null) : [];
    const silent = this.#contacts.suspects();
    const lowOnDisk = this.#contacts.lowOnDisk();
    const isClosed = (node: NodeRecord): boolean =>
      awayAmong([node], { to: "start", lowOnDisk }) !== null;
    this.#survey = {
      atMillis,
      silent,
      silentOrUnheard: silent.union(new Set(unheard.map(({ nodeId }) => nodeId))),
      lowOnDisk,
      hasClosedNode: view.nodes.values().some(isClosed),
      removedAt: lastRemovalAt(view),
      expectsTemporary: view.joinTokens.values().some((one) => one.isTemporary && !one.revoked),
      missing: new Map(),
    };
    return this.#survey;
  }
}

/**
 * A job that requires a label does not show which node had it. If no node suits it any more, and one
 * was removed since it last worked, it is away.
 */
function lastRemovalAt(view: ClusterView): number {
  return view.formerNodes.values().reduce((last, { removedAt }) => Math.max(last, removedAt), 0);
}

const suitsTemporaryWorker = ({ requirements: { tenure } }: Demand): boolean =>
  tenure === null || "millis" in tenure;

const lastWorkedAt = (view: ClusterView, { id, updatedAt }: Schedule): number =>
  view.records(SCHEDULE_HEALTH).get(id)?.lastSuccessAt ?? updatedAt;

const stepsOf = ({ jobs, principal }: Schedule): readonly Step[] =>
  jobs.flatMap(({ spec }) => {
    // Copied, because decoding attaches an ArrayBuffer to the bytes that would outlive the result.
    const decoded = decodeSpec(new Uint8Array(spec));
    if (!decoded.ok) return [];
    const { after, isFinally, pendingTimeoutMillis } = decoded.value;
    return {
      demand: readDemand(spec, principal),
      isFirst: after.length === 0 && !isFinally,
      limitsItsWait: pendingTimeoutMillis > 0,
    };
  });

function describe(awaited: readonly AwayStep[]): string {
  const [first] = awaited;
  if (first === undefined) return "";
  const away = [
    ...new Map(awaited.flatMap(({ nodes }) => nodes).map((one) => [one.node.id, one])).values(),
  ];
  if (away.length === 0) {
    const machine = first.demand.requirements.needs.find((need) => need.machine)?.machine;
    return `a node${machine ? ` on ${machine.replaceAll(",", " or ")}` : ""} that can run it`;
  }
  const names = summarize(away, ({ node }) => node.id);
  const causes = [...new Set(away.map(({ cause }) => cause))];
  const subject = away.length === 1 ? `node ${names}, which is` : `nodes ${names}, which are`;
  return `${subject} ${causes.join(" or ")}`;
}
