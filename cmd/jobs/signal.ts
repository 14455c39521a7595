import { TASK_SIGNALS } from "../../engine/model/jobs/task-signals.ts";
import { valueFlag } from "../cli/args.ts";
import { changeCommand } from "./select/change-jobs.ts";
import { SELECT_ARGS } from "./select/selection.ts";

export const signal = changeCommand({
  name: "signal",
  summary: "Send a signal to running jobs",
  operation: "Jobs.SignalJob",
  examples: [
    "nl signal -s HUP 01j9xk5a",
    "nl signal -s USR1 --name 'train-*'",
    "nl signal -s STOP --array 01j9xk5a",
  ],
  args: {
    signal: valueFlag("NAME", `Signal to send: ${TASK_SIGNALS.join(", ")} (default TERM)`, "s"),
    // Elsewhere -s means --state. Here all jobs are running, and users know -s from kill.
    state: { ...SELECT_ARGS.state, alias: [] },
  },
  states: ["running"],
  call: (client, id, { args }) => client.signalJob(id, args.signal ?? "TERM"),
  record: ({ jobId: id, signal }) => ({ id, signal }),
  word: ({ signal }) => signal,
});
