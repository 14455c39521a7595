import type { ScheduleRecord } from "../../engine/records/schedule-record.ts";
import { until } from "../cluster/harness/until.ts";
import { type Fields, TASK_RESOURCES } from "./task-spec.ts";
import { RECOVERY_MILLIS, type TestCluster } from "./test-cluster.ts";

type WithHistory = ScheduleRecord & { readonly incompleteUntil?: string };

export const COUNTER_NAME = "counter";
const STORED_MIN = 3;

/** A schedule whose runs return the value that they received plus one. Some fail, or are empty. */
export const COUNTER: Fields = {
  driver: "plain",
  on_lost: "rerun",
  command: [
    "bash",
    "-c",
    "case $((RANDOM % 5)) in 0) exit 99 ;; 1) exit 1 ;; esac; echo $((NL_PREVIOUS_RESULT + 1))",
  ],
  resources: TASK_RESOURCES,
  result: { from: "stdout" },
  carry: true,
  empty_on_exit: 99,
};

/** Records what each run has received and stored, next to what follows from the runs before it. */
export async function recordCount({ api, history }: TestCluster): Promise<void> {
  const read = async () => {
    const schedule = await api.get<WithHistory>(`/v1/schedules/${COUNTER_NAME}?history=1000`);
    const runs = schedule.history
      .filter(({ at, outcome }) => outcome === "started" && at > (schedule.incompleteUntil ?? ""))
      .toSorted((one, other) => one.at.localeCompare(other.at));
    return runs.filter(({ storedResult }) => storedResult).length >= STORED_MIN && runs;
  };
  const runs = await until("the counter has advanced", read, RECOVERY_MILLIS);
  // The records of the first runs may have expired.
  let count = Number(runs[0]?.previousResult ?? 0);
  for (const { at, state, empty, previousResult = "0", storedResult = previousResult } of runs) {
    const received = count;
    if (state === "completed" && !empty) count += 1;
    const text = `${at}: ${previousResult} to ${storedResult}`;
    history.record({ kind: "printed", text, expected: `${at}: ${received} to ${count}` });
  }
}
