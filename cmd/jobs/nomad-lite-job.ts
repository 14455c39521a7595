import type { NlCommand } from "../cli/command.ts";
import { ps } from "./ps.ts";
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

/** As in nomad-lite, finished jobs are listed too. */
export const jobList: NlCommand = {
  ...ps,
  start: (invocation, world) => ps.start(invocation.with(new Map([["all", true]])), world),
};
