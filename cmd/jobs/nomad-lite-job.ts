import { ps } from "./ps.ts";
import { SELECT_ARGS } from "./select/selection.ts";
import { submit } from "./submit.ts";

/** As in nomad-lite, the arguments form a shell command line. */
export const jobSubmit: typeof submit = {
  ...submit,
  start: (args, world) => {
    const { jobCommand: command } = args;
    const line = command.length === 0 ? [] : ["sh", "-c", command.join(" ")];
    return submit.start({ ...args, jobCommand: line }, world);
  },
};

/** As in nomad-lite, finished jobs are listed too, and `--status` selects a state. */
export const jobList: typeof ps = {
  ...ps,
  args: { ...ps.args, state: { ...SELECT_ARGS.state, alias: ["s", "status"] } },
  start: (args, world) => ps.start({ ...args, all: true }, world),
};
