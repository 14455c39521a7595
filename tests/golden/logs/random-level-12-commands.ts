import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { initialMember } from "./random-cluster-commands.ts";
import { type Generator, SCHEDULE_NAMES } from "./random-job-commands.ts";
import { fire, putLoad } from "./random-level-10-commands.ts";
import { pickOrOmit } from "./random-spec.ts";
import { alertReview } from "./scenarios/recorded-schedule.ts";

const NAMES = ["load", "digest", "mailing", ...SCHEDULE_NAMES];

const setAlerts: Generator = (random, cluster) => {
  const schedule = cluster.state.records(SCHEDULE).get(random.pick(NAMES));
  return schedule === undefined ? null : alertReview(cluster, schedule);
};

/** Mostly a return, because an absence stops the runs that other generators need. */
const noteAbsence: Generator = (random) => {
  const awaited = random.chance(0.3) ? "node n1" : "";
  const holdsFirstSteps = awaited !== "" && random.chance(0.7);
  return { kind: "note-absence", name: random.pick(NAMES), awaited, holdsFirstSteps };
};

const fireAfterDelay: Generator = (random, cluster) => {
  const command = fire(random, cluster);
  if (command?.kind !== "fire-schedule") return null;
  if (command.cause === "waiting") return { ...command, jobIds: [] };
  return command.cause === "due" ? { ...command, delayedAfter: command.instant } : null;
};

const putWithOptions: Generator = (random, cluster) => {
  const command = putLoad(random, cluster);
  if (command?.kind !== "put-schedule") return null;
  const options = {
    doneBy: "07:00",
    doneFrom: pickOrOmit(random, ["22:00"]),
    accept: "held-cursor",
  };
  return { ...command, order: { ...command.order, ...options, catchUpMax: random.below(3) } };
};

const reportDivergence: Generator = (random) => {
  const alerts = random.chance(0.5) ? [{ kind: "diverged", detail: "n2 is in another copy" }] : [];
  const nodes = [{ nodeId: initialMember(random), status: "ready", cause: "", alerts }];
  return { kind: "record-events", term: 0, nodes };
};

/** What feature level 12 adds, each with its weight. Most of its rules are in `scenarios`. */
export const LEVEL_12_GENERATORS: readonly (readonly [number, Generator])[] = [
  [30, setAlerts],
  [12, noteAbsence],
  [5, fireAfterDelay],
  [2, putWithOptions],
  [4, reportDivergence],
];
