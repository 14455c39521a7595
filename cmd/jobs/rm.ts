import { changeCommand } from "./select/change-jobs.ts";
import { FINISHED_STATES } from "./select/job-states.ts";

export const rm = changeCommand({
  name: "rm",
  summary: "Remove finished jobs and their output before they expire",
  operation: "Jobs.RemoveJob",
  examples: ["nl rm 01j9xk5a", "nl rm --state failed", "nl ps -q --state failed | nl rm -"],
  states: FINISHED_STATES,
  isFinal: true,
  call: (client, id) => client.removeJob(id),
  record: ({ jobId: id }) => ({ id }),
  word: () => "removed",
});
