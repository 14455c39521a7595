import type { HistoryEvent } from "../history.ts";
import { isAcknowledged, type Task, Timeline } from "./timeline.ts";

type Measure = {
  readonly count: (timeline: Timeline) => number;
  /** A run with faults that has fewer proves too little. */
  readonly least: number;
};

const MEASURES: Readonly<Record<string, Measure>> = {
  faults: { least: 5, count: ({ faults }) => faults.length },
  submissions: { least: 40, count: (all) => all.calls("submit").filter(isAcknowledged).length },
  tasks: { least: 100, count: ({ tasks }) => tasks.length },
  "nodes with tasks": {
    least: 5,
    count: ({ tasks }) => new Set(tasks.map(({ node }) => node)).size,
  },
  reads: { least: 200, count: ({ reads }) => reads.length },
  "outputs read": {
    least: 10,
    count: (all) => all.calls("read-output").filter(isAcknowledged).length,
  },
  "artifacts read": {
    least: 0,
    count: (all) => all.calls("read-file").filter(isAcknowledged).length,
  },
  "files received": { least: 5, count: (all) => all.events("received").length },
  "scheduled runs": { least: 10, count: ({ tasks }) => tasks.filter(isScheduled).length },
  "runs with needs": {
    least: 1,
    count: ({ tasks }) => tasks.filter((task) => isScheduled(task) && task.needs !== "").length,
  },
  "rejections at a limit": {
    least: 1,
    count: (all) =>
      all.calls().filter(({ reply }) => reply.outcome === "rejected" && reply.retryAfterMillis > 0)
        .length,
  },
  "tasks moved from a lost node": { least: 1, count: countMovedTasks },
  "tasks that outlived an agent": { least: 1, count: countSurvivors },
  "reads of trimmed jobs": {
    least: 1,
    count: (all) =>
      all.calls("read").filter(({ reply }) => reply.outcome === "ok" && reply.isTrimmed).length,
  },
  drains: { least: 1, count: (all) => all.calls("drain").filter(isAcknowledged).length },
  "unknown outcomes": {
    least: 0,
    count: (all) => all.calls("submit").filter(({ reply }) => reply.outcome === "unknown").length,
  },
  "declined attempts": { least: 0, count: (all) => countAttempts(all, "declined") },
  overloads: { least: 0, count: (all) => all.events("overload").length },
  "agents that stopped": { least: 0, count: (all) => all.events("exit").length },
};

export type Coverage = { readonly name: string; readonly count: number; readonly least: number };

/** Measures how much a run exercised. */
export function countCoverage(history: readonly HistoryEvent[]): readonly Coverage[] {
  const timeline = new Timeline(history);
  return Object.entries(MEASURES).map(([name, { count, least }]) => ({
    name,
    count: count(timeline),
    least,
  }));
}

function isScheduled({ unit }: Task): boolean {
  return unit.includes("@");
}

/** The jobs that started again because this node, or any node, was lost. */
export function countMovedTasks({ reads, tasksByJob }: Timeline, node?: string): number {
  const moved = reads.filter(({ id, job }) => {
    const replaced = (tasksByJob.get(id) ?? []).slice(0, -1);
    const wasLost = job.attempts.some(({ cause }) => cause === "node-lost");
    return wasLost && replaced.some((task) => node === undefined || task.node === node);
  });
  return new Set(moved.map(({ id }) => id)).size;
}

function countSurvivors({ tasks, faults }: Timeline): number {
  const restarts = faults.filter(({ fault }) => fault === "kill-agent" || fault === "upgrade");
  return tasks.filter((task) =>
    restarts.some(({ node, from, to }) => node === task.node && task.from < from && task.to > to),
  ).length;
}

function countAttempts({ reads }: Timeline, state: string): number {
  const ids = reads.flatMap(({ id, job }) =>
    job.attempts
      .filter((attempt) => attempt.state === state)
      .map(({ number }) => `${id}.${number}`),
  );
  return new Set(ids).size;
}
