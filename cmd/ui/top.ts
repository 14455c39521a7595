import type { Job } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { definitionOf } from "../../engine/records/definition.ts";
import { switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { memberCache, openClient } from "../connection/connect.ts";
import { noteMembers } from "../connection/known-members.ts";
import { runExecSession, SHELL } from "../jobs/exec-session.ts";
import { newId } from "../jobs/new-id.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { yamlText } from "../print/yaml-text.ts";
import { type PagedOutput, pageOutput } from "./page-output.ts";

export const top = command({
  name: "top",
  summary: "Monitor and manage jobs and nodes in a live terminal view",
  operation: "Watch.Watch",
  examples: ["nl top", "nl top --addr 127.0.0.1:7172"],
  args: {
    "read-only": switchFlag("Disable the keys that change the cluster or open a shell"),
    "no-mouse": switchFlag("Leave the mouse to the terminal, for selecting text"),
  },
  async run(args, world) {
    if (!(world.outIsTerminal && world.inIsTerminal)) {
      throw new UsageError("nl top needs a terminal", "use: nl status, or nl ps -o jsonl");
    }
    if (world.env["TERM"] === "dumb") {
      throw new UsageError("a dumb terminal cannot show nl top", "use: nl status, or nl ps");
    }
    // The screen shows the connection state itself, and any other output would corrupt it.
    const client = await openClient(args, world, () => {});
    try {
      const { runTop } = await import("../../tui/run-top.tsx");
      const useColor = args.color ?? world.useColor;
      const wanted = { command: SHELL, reads: true, wantsTerminal: true };
      const openShell = (jobId: string) => runExecSession(client, world, { jobId, ...wanted });
      const specText = ({ spec }: Job): string => (spec ? yamlText(definitionOf(spec)) : "");
      const isReadOnly = args["read-only"] === true;
      const hasMouse = !args["no-mouse"];
      const openPager = (output: PagedOutput) =>
        pageOutput(client, world, { ...output, isReadOnly });
      const options = { useColor, isReadOnly, hasMouse, specText, newId, openShell, openPager };
      const code = await runTop(client, { ...options, exitReport: exitReport(world) });
      await noteMembers(memberCache(args, world), client, world);
      return code;
    } finally {
      client.close();
    }
  },
});

function exitReport(world: World) {
  const progress = new ProgressLine(world);
  return {
    progress: (text: string): void => progress.draw(null, cleanLine(text)),
    line(text: string): void {
      progress.clear();
      world.err(`${cleanLine(text)}\n`);
    },
  };
}
