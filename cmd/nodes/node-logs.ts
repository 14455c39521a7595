import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { LOG_LINES, LOG_LINES_MAX } from "../../engine/model/node/diagnosis.ts";
import { logLineFields, logLineText } from "../../engine/ui/view/log-line-text.ts";
import { firstArgument, integerFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { isForPeople, outputFormat, printRows } from "../print/print.ts";

export const nodeLogs = command({
  name: "logs",
  summary: "Show the end of a node's log",
  operation: "Diagnosis.ReadNodeLog",
  examples: ["nl node logs n2", "nl node logs n2 -n 1000 -o jsonl"],
  args: {
    lines: integerFlag(
      `Show the last N lines (default: ${LOG_LINES})`,
      { min: 1, max: LOG_LINES_MAX },
      "n",
    ),
  },
  positionals: { name: "NODE", min: 1, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const count = args.lines ?? LOG_LINES;
    const request = { nodeId: firstArgument(args), lines: count };
    const { lines, note } = orFail(await client.readNodeLog(request));
    if (isForPeople(outputFormat(args))) {
      world.out(lines.map((line) => `${logLineText(line)}\n`).join(""));
    } else {
      const rows = lines.map(logLineFields);
      printRows(rows, { columns: [], name: ({ message }) => String(message) }, { args, world });
    }
    if (note !== "") world.err(`! ${cleanLine(note)}\n`);
  }),
});
