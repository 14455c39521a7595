import { outputFormat, printRecord } from "../print/print.ts";
import { command } from "./command.ts";
import { sourceCommit } from "./source-commit.ts";
import { VERSION, versionLine } from "./version.ts";

export const version = command({
  name: "version",
  summary: "Print the version of nl",
  operation: "local",
  examples: ["nl version", "nl version -o json"],
  run: async (args, world) => {
    if (outputFormat(args) === "table") world.out(`${versionLine()}\n`);
    else {
      const commit = sourceCommit();
      const data = { version: VERSION, commit, bun: Bun.version };
      const fields = [
        ["nl", VERSION],
        ["commit", commit ?? "unknown"],
        ["bun", Bun.version],
      ] as const;
      printRecord({ fields, data, name: VERSION }, { args, world });
    }
  },
});
