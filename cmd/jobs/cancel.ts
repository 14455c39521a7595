import { changeCommand } from "./select/change-jobs.ts";
import { LIVE_STATES } from "./select/job-states.ts";

export const cancel = changeCommand({
  name: "cancel",
  summary: "Cancel jobs (SIGTERM, then SIGKILL after the grace period)",
  operation: "Jobs.CancelJob",
  examples: [
    "nl cancel 01j9xk5a",
    "nl cancel 01j9 01ja",
    "nl cancel --name 'train-*' --since 1h",
    "nl ps -q | nl cancel -",
  ],
  states: LIVE_STATES,
  // Requests overlap, so the flow could release its finally step just before that is cancelled.
  takes: ({ spec, reason }) => !(spec?.isFinally && reason === "blocked"),
  isFinal: true,
  movedOn: "already_over",
  call: (client, id) => client.cancelJob(id),
  record: ({ jobId: id, state }) => ({ id, state: stateNow(state) }),
  word: ({ state }) => stateNow(state),
});

const stateNow = (state: string): string => (state === "cancelled" ? "cancelled" : "cancelling");
