import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { EXIT_INTERRUPTED } from "../cli/report-error.ts";
import { usingClient } from "../connection/with-client.ts";
import { runExecSession, SHELL, TERMINAL_ARGS } from "./exec-session.ts";
import { findJob } from "./select/targets.ts";

export const exec = command({
  name: "exec",
  summary: "Run a command or a shell inside a running job",
  operation: "Programs.Exchange",
  examples: [
    "nl exec 01j9xk5a",
    "nl exec 01j9xk5a -- ls -la /tmp",
    "nl exec 01j9xk5a -- tail -f /tmp/app.log",
    "nl exec -i 01j9xk5a -- sh -c 'cat >/tmp/more.csv' <more.csv",
  ],
  args: TERMINAL_ARGS,
  positionals: { name: "ID", min: 1, max: 1 },
  takesCommand: true,
  run: usingClient(async (client, { args, world }) => {
    const { id: jobId } = await findJob(client, firstArgument(args));
    const { jobCommand: command } = args;
    const ended = await runExecSession(client, world, {
      jobId,
      command: command.length > 0 ? command : SHELL,
      reads: args.interactive === true,
      wantsTerminal: args.tty === true,
    });
    return world.interrupted.aborted ? EXIT_INTERRUPTED : orFail(ended);
  }),
});
