import { LIMITS } from "../../../engine/model/limits.ts";
import { lastSuccess } from "../../../engine/schedules/state/runs/read-runs.ts";
import { historyKey, RUN_HISTORY } from "../../../engine/schedules/state/runs/run-history.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { REMOVED } from "../../../engine/state/events/cluster-event.ts";
import { node } from "../../../engine/state/testing/test-cluster.ts";
import { putNightly } from "../../../engine/state/testing/test-schedule.ts";
import { initialMember } from "./random-cluster-commands.ts";
import { type Generator, mint } from "./random-job-commands.ts";
import { SECRET_NAMES } from "./random-spec.ts";
import { firingFields } from "./random-v1-job-commands.ts";

const recordEvents: Generator = (random) => {
  const status = random.pick(["ready", "down", "draining", REMOVED]);
  const cause = status === "down" ? "no heartbeat" : "";
  const alerts = status === "down" ? [{ kind: "down", detail: cause }] : [];
  return {
    kind: "record-events",
    term: random.chance(0.2) ? 1 + random.below(100) : 0,
    nodes: [{ nodeId: initialMember(random), status, cause, alerts }],
  };
};

const setNodeReceiver: Generator = (random) => ({
  kind: "set-node-receiver",
  to: random.pick(["", "command", "https://example.com/alerts"]),
  format: random.pick(["", "slack"]),
  secret: random.pick(["", ...SECRET_NAMES]),
});

/** The fourth node may never have joined, or have left. */
const setNodeHost: Generator = (random) => ({
  kind: "set-node-host",
  nodeId: node(1 + random.below(4)),
  destination: `admin@host-${random.below(3)}`,
  directory: random.pick(["", "/srv/nl"]),
});

/** A schedule misses a time and is removed. Its records expire rarely: all else expires too. */
const retireSchedule: Generator = (random, cluster) => {
  const { state, now } = cluster;
  const name = "retired";
  const schedule = state.records(SCHEDULE).get(name);
  if (schedule !== undefined) {
    if (random.chance(0.4)) return { kind: "remove-schedule", name, mayChangeAny: true };
    const firing = firingFields(schedule, mint(random), now);
    return { ...firing, cause: "due", instant: now, missedAt: now, jobIds: [] };
  }
  const histories = [...state.records(RUN_HISTORY).values()];
  if (!histories.some((one) => historyKey(one).id === name)) return { ...putNightly(), name };
  if (random.chance(0.1)) cluster.wait(LIMITS.removedScheduleMillis);
  return { kind: "maintain-runs" };
};

/** The random schedules change too often for a run to see its needs succeed. */
const followSuccess: Generator = (random, { state, now }) => {
  const [source, report] = ["source", "report"].map((name) => state.records(SCHEDULE).get(name));
  if (source === undefined) return { ...putNightly(), name: "source" };
  if (report === undefined) return { ...putNightly({ needs: [source.id] }), name: "report" };
  // A later run that fails would count instead of the success.
  if (state.scheduledJobs(source).unfinished.size > 0) return null;
  const at = lastSuccess(state, source)?.at;
  const firing = firingFields(at === undefined ? source : report, mint(random), now);
  const [blocked] = report.blocked ?? [];
  if (blocked !== undefined) return { ...firing, cause: "needs", instant: blocked.at };
  const needs = at !== undefined && { needs: [{ schedule: source.id, at, isExcepted: false }] };
  return { ...firing, ...needs, cause: "due", instant: now };
};

/** What feature level 9 adds for nodes and run records, each with its weight. */
export const LEVEL_9_GENERATORS: readonly (readonly [number, Generator])[] = [
  [4, recordEvents],
  [1, setNodeReceiver],
  [1, setNodeHost],
  [3, retireSchedule],
  [4, followSuccess],
];
