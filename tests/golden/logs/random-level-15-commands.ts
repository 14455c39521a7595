import { DEAD_LETTER } from "../../../engine/state/jobs/dead-letter.ts";
import { initialMember } from "./random-cluster-commands.ts";
import { type Generator, SCHEDULE_NAMES } from "./random-job-commands.ts";
import { HOUR } from "./scenarios/scenario.ts";

const pause: Generator = (random, { now }) => ({
  kind: "pause-schedule",
  name: random.pick(SCHEDULE_NAMES),
  paused: random.chance(0.3),
  mayChangeAny: true,
  clockAt: now - random.pick([0, HOUR]),
});

const setOrigin: Generator = (random) => ({
  kind: "set-schedule-origin",
  name: random.pick(SCHEDULE_NAMES),
  origin: random.pick(["", "/srv/nl.yaml"]),
});

const drain: Generator = (random) => ({
  kind: "drain-node",
  nodeId: initialMember(random),
  deadlineMillis: 60_000,
  message: "",
  isDefaultDeadline: true,
});

const failUnsuited: Generator = (random, { state }) => {
  const elements = [...state.jobs.values()].filter(({ links }) => links?.array);
  if (elements.length === 0) return null;
  return { kind: "fail-unsuited", jobId: random.pick(elements).id, detail: "it has no GPU" };
};

const acknowledge: Generator = (_, { state }) => ({
  kind: "drop-dead-letters",
  jobIds: [...state.records(DEAD_LETTER).values()].slice(0, 2).map(({ id }) => id),
  isAcknowledged: true,
});

/** What feature level 15 adds, each with its weight. Its rare rules are in `scenarios`. */
export const LEVEL_15_GENERATORS: readonly (readonly [number, Generator])[] = [
  [3, pause],
  [2, setOrigin],
  [1, drain],
  [3, failUnsuited],
  [1, acknowledge],
];
