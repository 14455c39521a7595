import { command } from "../command.ts";
import { idOf } from "../jobs/id-of.ts";
import { runBeside, SHELL } from "../jobs/run-beside.ts";
import { orFail } from "../nl-failure.ts";
import { EXIT_INTERRUPTED } from "../report-error.ts";
import { withClient } from "../with-client.ts";

export const exec = command({
  name: "exec",
  summary: "Run a command or a shell inside a running job",
  examples: [
    "nl exec 01j9xk5a",
    "nl exec 01j9xk5a -- ls -la /work",
    "nl exec 01j9xk5a -- tail -f /tmp/app.log",
    "nl exec -i 01j9xk5a -- sh -c 'cat >/tmp/more.csv' <more.csv",
  ],
  args: {
    interactive: {
      type: "boolean",
      alias: ["i"],
      description: "Attach standard input (default on a terminal)",
    },
    tty: {
      type: "boolean",
      alias: ["t"],
      description: "Allocate a pseudo-terminal (default on a terminal)",
    },
  },
  positionals: { name: "ID", min: 1, max: 1 },
  takesCommand: true,
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      const jobId = await idOf(client, invocation.first());
      const { command } = invocation;
      const ended = await runBeside(client, world, {
        ...{ jobId, command: command.length > 0 ? command : SHELL },
        reads: invocation.isSet("interactive"),
        wantsTerminal: invocation.isSet("tty"),
      });
      return world.interrupted.aborted ? EXIT_INTERRUPTED : orFail(ended);
    }),
});
