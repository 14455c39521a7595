import type { ArgsDef } from "citty";
import type { NlCommand } from "../cli/command.ts";
import { ps } from "./ps.ts";
import { SELECT_ARGS } from "./select/selection.ts";
import { submit } from "./submit.ts";

/** As in nomad-lite, the arguments form a shell command line. */
export const jobSubmit: NlCommand = {
  ...submit,
  start: (invocation, world) => {
    const { command } = invocation;
    const line = command.length === 0 ? [] : ["sh", "-c", command.join(" ")];
    return submit.start(invocation.withCommand(line), world);
  },
};

const PS_ARGS: ArgsDef = ps.args;

/** As in nomad-lite, finished jobs are listed too, and `--status` selects a state. */
export const jobList: NlCommand = {
  ...ps,
  args: { ...PS_ARGS, state: { ...SELECT_ARGS.state, alias: ["s", "status"] } },
  start: (invocation, world) => ps.start(invocation.with(new Map([["all", true]])), world),
};
