import { runCopier } from "../../engine/task-host/deprecated/run-copier.ts";
import { command } from "../cli/command.ts";

export const copyArtifacts = command({
  name: "copy-artifacts",
  ignoresContext: true,
  summary: "Copy the artifacts of a job with here (started by the task host)",
  operation: "local",
  examples: [],
  args: {},
  hidden: true,
  async run(_, world) {
    try {
      await runCopier(await Bun.stdin.json());
      return 0;
    } catch (error) {
      // The task host quotes this line.
      world.err(`${error instanceof Error ? error.message : String(error)}\n`);
      return 1;
    }
  },
});
