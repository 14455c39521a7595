import { DEFERRAL_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import { type IdleNodes, idleNodes } from "../../scheduler/unmet-demands.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import { decodeSpec } from "../../state/jobs/spec-codec.ts";
import { summarize } from "../../state/log-command.ts";
import type { NoteAbsence } from "../../state/schedules/absence.ts";
import type { Schedule } from "../../state/schedules/schedule.ts";
import { type Demand, readDemand } from "../../state/store/demand.ts";
import type { Leadership } from "../leadership.ts";
import type { WatchNodes } from "../watch-nodes.ts";

export type Contacts = Pick<WatchNodes, "suspects" | "heard">;

type Step = {
  readonly demand: Demand;
  readonly isFirst: boolean;
  /** It has `pending_timeout`, which must count from its time. */
  readonly limitsItsWait: boolean;
};

type Survey = {
  readonly atMillis: number;
  readonly absent: ReadonlySet<NodeId>;
  /** A new leader cannot tell yet whether these are silent. */
  readonly unheard: ReadonlySet<NodeId>;
  idle?: IdleNodes;
};

/** Which nodes suit a step also depends on records that announce no change of a node. */
const SURVEY_MILLIS = 1_000;

/** Finds the steps that are away: every node that suits them is silent, lost or drained. */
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

  /** Null if the schedule's record is current. */
  changeOf(schedule: Schedule): NoteAbsence | null {
    const { id: name, absence } = schedule;
    if (this.#leadership.options.replica.view.featureLevel < DEFERRAL_LEVEL) return null;
    const { awaited, holdsFirstSteps } = this.#observe(schedule);
    const isCurrent =
      awaited === (absence?.awaited ?? "") &&
      holdsFirstSteps === (absence?.holdsFirstSteps ?? false);
    return isCurrent ? null : { kind: "note-absence", name, awaited, holdsFirstSteps };
  }

  #observe(schedule: Schedule): Pick<NoteAbsence, "awaited" | "holdsFirstSteps"> {
    const survey = this.#currentSurvey();
    const absent = schedule.absence ? survey.absent.union(survey.unheard) : survey.absent;
    const startsEveryTime = schedule.overlap === "allow" && schedule.catchUpMax > 0;
    if (absent.size === 0 || startsEveryTime) return { awaited: "", holdsFirstSteps: false };
    survey.idle ??= idleNodes(this.#leadership.options.replica.view);
    const { idle } = survey;
    const awaitedBy = ({ demand, limitsItsWait }: Step): readonly NodeRecord[] => {
      const nodes = limitsItsWait ? [] : idle.suitableFor(demand);
      // A temporary worker does not return. A waiting job is what causes another to be started.
      return nodes.every(({ id, isTemporary }) => absent.has(id) && !isTemporary) ? nodes : [];
    };
    const steps = this.#steps.getOrInsertComputed(schedule.jobs, () => stepsOf(schedule));
    const first = steps.filter(({ isFirst }) => isFirst).map(awaitedBy);
    const holdsFirstSteps = first.length > 0 && first.every((nodes) => nodes.length > 0);
    const nodes = new Set(holdsFirstSteps ? first.flat() : steps.flatMap(awaitedBy));
    return { awaited: describe([...nodes]), holdsFirstSteps };
  }

  #currentSurvey(): Survey {
    const { replica, clock, settings } = this.#leadership.options;
    const atMillis = clock.monotonicMillis();
    if (this.#survey && atMillis - this.#survey.atMillis < SURVEY_MILLIS) return this.#survey;
    const closed = replica.view.nodes
      .values()
      .filter(({ liveness, drain }) => liveness === "lost" || drain !== null);
    const isNew = atMillis - this.#startedAtMillis < settings.suspectMillis;
    const unheard = isNew ? this.#contacts.heard().filter(({ beat }) => beat === null) : [];
    this.#survey = {
      atMillis,
      absent: new Set([...this.#contacts.suspects, ...closed.map(({ id }) => id)]),
      unheard: new Set(unheard.map(({ nodeId }) => nodeId)),
    };
    return this.#survey;
  }
}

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

function describe(nodes: readonly NodeRecord[]): string {
  if (nodes.length === 0) return "";
  const names = summarize(nodes, ({ id }) => id);
  const states = [...new Set(nodes.map(({ drain }) => (drain ? "drained" : "offline")))];
  const subject = nodes.length === 1 ? `node ${names}, which is` : `nodes ${names}, which are`;
  return `${subject} ${states.join(" or ")}`;
}
