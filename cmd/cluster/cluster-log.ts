import type { LogEntry } from "../../engine/client/client.ts";
import { integerFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { numeric, type Printing, printRows } from "../print/print.ts";

export const clusterLog = command({
  name: "log",
  summary: "List Raft log entries",
  operation: "Cluster.ListLog",
  examples: ["nl cluster log", "nl cluster log --start 1 --limit 50"],
  args: {
    start: {
      ...integerFlag("First index to show (default: show the newest entries)", {
        min: 1,
        max: Number.MAX_SAFE_INTEGER,
      }),
      valueHint: "INDEX",
    },
    limit: integerFlag("Maximum number of entries (default 20)", { min: 1, max: 1_000 }),
  },
  run: usingClient(async (client, { args, world }) => {
    const startIndex = args.start ?? 0;
    const limit = args.limit ?? 20;
    const log = orFail(await client.listLog({ startIndex, limit }));
    printRows(log.entries, entryPrinting, { args, world });
    const { firstAvailableIndex, lastIndex, commitIndex } = log;
    world.err(`log ${firstAvailableIndex}–${lastIndex}, committed up to ${commitIndex}\n`);
  }),
});

const entryPrinting: Printing<LogEntry> = {
  columns: [
    numeric("INDEX", ({ index }) => String(index)),
    numeric("TERM", ({ term }) => String(term)),
    { title: "COMMAND", value: ({ kind, command: name }) => (name === "" ? kind : name) },
    numeric("BYTES", ({ bytes }) => String(bytes)),
    { title: "COMMITTED", value: ({ committed }) => (committed ? "yes" : "no") },
    { title: "WHAT", value: ({ summary }) => summary },
  ],
  name: ({ index }) => String(index),
};
