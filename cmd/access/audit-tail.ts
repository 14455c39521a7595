import { type AuditRecord, readLine } from "../../engine/security/audit/audit-chain.ts";
import { auditFilesOf } from "../../engine/security/audit/audit-file.ts";
import { integerFlag, switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { createWaitLimit } from "../cli/input/wait-timeout.ts";
import { EXIT_INTERRUPTED } from "../cli/report-error.ts";
import { NODE_DIR_ARG } from "../nodes/machine-nodes.ts";
import { numeric, outputFormat, PrintedList, type Printing } from "../print/print.ts";
import { auditFiles, type NodeAudit } from "./audit-files.ts";
import { GrowingLines } from "./growing-lines.ts";

const LINES = 20;
const LINES_MAX = 100_000;
/** Nodes write their audit log once a second. */
const POLL_MILLIS = 500;

export const auditTail = command({
  name: "tail",
  summary: "Show the audit log of the nodes on this machine",
  operation: "local",
  examples: ["nl audit tail", "nl audit tail -f", "nl audit tail -n 100 -o jsonl"],
  args: {
    lines: integerFlag(
      `Number of most recent entries to show (default ${LINES})`,
      { min: 1, max: LINES_MAX },
      "n",
    ),
    follow: switchFlag("Keep printing new entries", "f"),
    dir: NODE_DIR_ARG,
  },
  run: async (args, world) => {
    const audit = new Audit(auditFiles({ args, world }));
    const count = args.lines ?? LINES;
    const list = new PrintedList(PRINTING, outputFormat(args), world);
    list.add((await audit.next(count)).slice(-count));
    const { signal, within } = createWaitLimit(world.interrupted);
    while (args.follow && !signal.aborted) {
      await within(Bun.sleep(POLL_MILLIS));
      list.add(await audit.next(LINES_MAX));
    }
    list.end();
    await audit.close();
    return signal.aborted ? EXIT_INTERRUPTED : 0;
  },
});

/** The audit logs of this machine's nodes, merged into one list. */
class Audit {
  readonly #applied: readonly GrowingLines[];
  readonly #rejected: readonly GrowingLines[];
  /** Index of the last Raft log entry that was shown. */
  #index = 0;

  constructor(nodes: readonly NodeAudit[]) {
    this.#applied = nodes.map(({ applied }) => openAuditLines(applied));
    this.#rejected = nodes.map(({ rejected }) => openAuditLines(rejected));
  }

  /** Returns the records since the last call in time order, at most the newest `most` per node. */
  async next(most: number): Promise<readonly AuditRecord[]> {
    const newest = (file: GrowingLines) => newestRecords(file, most);
    const applied = await Promise.all(this.#applied.map(newest));
    const rejected = await Promise.all(this.#rejected.map(newest));
    // All nodes record the same cluster events, so the most advanced node has the most.
    const furthest = applied.reduce((best, one) => (lastIndex(one) > lastIndex(best) ? one : best));
    const known = furthest.findLastIndex(
      (one) => logIndex(one) > 0 && logIndex(one) <= this.#index,
    );
    this.#index = Math.max(this.#index, lastIndex(furthest));
    return [furthest.slice(known + 1), ...rejected]
      .flatMap(inTime)
      .sort((a, b) => a.time.localeCompare(b.time))
      .map(({ record }) => record);
  }

  async close(): Promise<void> {
    for (const file of [...this.#applied, ...this.#rejected]) await file.close();
  }
}

/** A gap has no timestamp: it sorts after the line before it. */
function inTime(records: readonly AuditRecord[]) {
  let time = "";
  return records
    .filter(({ kind }) => kind !== "begin")
    .map((record) => {
      time = recordTime(record) || time;
      return { record, time };
    });
}

const fieldText = (record: AuditRecord, field: string): string => String(record[field] ?? "");
const recordTime = (record: AuditRecord): string => fieldText(record, "at");
const logIndex = (record: AuditRecord): number => Number(record["index"] ?? 0);
const lastIndex = (records: readonly AuditRecord[]): number => logIndex(records.at(-1) ?? {});

/** Includes the previous file's lines, because the log may have just been rotated. */
const openAuditLines = (path: string): GrowingLines =>
  new GrowingLines(path, auditFilesOf(path).at(-2));

const newestRecords = async (file: GrowingLines, most: number): Promise<readonly AuditRecord[]> =>
  (await file.next())
    // One of the lines may be a file header.
    .slice(-most - 1)
    .map((line) => readLine(line)?.record)
    .filter((record) => record !== undefined);

const describeAuthor = (record: AuditRecord): string =>
  [record["by"], record["as"]].filter(Boolean).join(" as ").replaceAll("user/", "");

const describeAction = (record: AuditRecord): string =>
  record["kind"] === "gap"
    ? `(${fieldText(record, "from")}–${fieldText(record, "to")}: ${fieldText(record, "why")})`
    : fieldText(record, "what");

function describeOutcome(record: AuditRecord): string {
  const count = Number(record["count"] ?? 1);
  return count > 1 ? `${fieldText(record, "outcome")} ×${count}` : fieldText(record, "outcome");
}

const PRINTING: Printing<AuditRecord> = {
  columns: [
    { title: "TIME", value: (one) => recordTime(one).slice(0, 19).replace("T", " ") },
    numeric("INDEX", (one) => fieldText(one, "index")),
    { title: "BY", value: describeAuthor },
    { title: "WHAT", value: describeAction, shrinks: true },
    { title: "OUTCOME", value: describeOutcome },
  ],
  name: (one) => fieldText(one, "index"),
};
