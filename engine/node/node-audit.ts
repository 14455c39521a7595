import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Ports } from "../platform/ports.ts";
import type { Timers } from "../platform/timers.ts";
import type { Applied, Replica } from "../replica/replica.ts";
import { AuditFile } from "../security/audit/audit-file.ts";
import { type Denial, DenialCounts } from "../security/audit/denial-counts.ts";
import type { Command, CommandBody, Outcome } from "../state/command.ts";
import { describeCommand } from "../state/describe-command.ts";
import { noteFailedWrite } from "../storage/disk/failed-writes.ts";
import { tryReadFile } from "../storage/small-files/try-read-file.ts";

export type NodeAudit = {
  readonly onDenied: (denial: Denial) => void;
  /** Records actions that do not appear in the log, such as leadership transfers and backups. */
  readonly onAudit: (begun: { readonly by: string; readonly what: string }) => void;
  /** Flushes pending records. */
  stop(): Promise<void>;
};

type Options = Omit<Ports, "random"> & {
  readonly directory: string;
  readonly replica: Pick<Replica, "listen">;
};

const DIRECTORY = "audit";
const SEEN_AFTER_MILLIS = 1_000;
/** The index of a cluster's initial snapshot. */
const BOOTSTRAP_INDEX = 1;

/**
 * What a node proposes because a person, a signal or an outside system requested it. Its other
 * entries are bookkeeping.
 */
const REQUESTED_THROUGH_NODES: ReadonlySet<CommandBody["kind"]> = new Set([
  "drain-node",
  "undrain-node",
  "leave-node",
  "redeem-join-token",
  "start-delivery",
  "add-credential",
  "revoke-credential",
  "set-user",
]);

/** Steps of a user's request that has a record of its own. */
const SIDE_EFFECTS: ReadonlySet<CommandBody["kind"]> = new Set([
  "collect-jobs",
  "record-blobs",
  "record-upload-list",
  "reserve-slurm-ids",
  "reseal-secret",
  "retire-key",
]);

const isRequested = ({ principal, body }: Command): boolean =>
  principal.startsWith("user/")
    ? !SIDE_EFFECTS.has(body.kind)
    : REQUESTED_THROUGH_NODES.has(body.kind);

/**
 * Every node audits the entries that it applies, so all nodes record the same ones. Denials are
 * recorded only by the node that made them. Start it before the replica.
 */
export function startAudit({ directory, replica, clock, timers, logger }: Options): NodeAudit {
  const onFailed = (reason: string, cause: unknown): void => {
    noteFailedWrite(directory, cause);
    logger.log("warn", reason);
  };
  const open = (name: string): AuditFile =>
    new AuditFile({ path: join(directory, DIRECTORY, `${name}.jsonl`), timers, onFailed });
  const [applied, denial] = [open("applied"), open("refused")];
  const add = (record: Parameters<AuditFile["add"]>[0]): void => denial.add(record);
  const rejections = new DenialCounts({ timers, now: () => clock.now(), add });
  const seenFile = join(directory, DIRECTORY, "seen");
  const seen = new SeenIndex(seenFile, Number(applied.newest?.["index"] ?? 0), timers);
  replica.listen({
    onApplied: (batch) => {
      for (const entry of batch) if (entry.index > seen.index) write(applied, seen, entry);
    },
  });
  return {
    onDenied: (one) => rejections.note(one),
    onAudit: (begun) => add({ at: new Date(clock.now()).toISOString(), ...begun, outcome: "ok" }),
    stop: async () => {
      rejections.flush();
      await Promise.all([applied.flush(), denial.flush()]);
      await seen.save();
    },
  };
}

function write(file: AuditFile, seen: SeenIndex, { index, command, outcomes }: Applied): void {
  if (index > seen.index + 1) {
    const why =
      "these entries were replaced by a snapshot on this node: see another node's audit log";
    file.add({ kind: "gap", from: seen.index + 1, to: index - 1, why });
  }
  seen.advance(index);
  if (command === null || !isRequested(command)) return;
  file.add(recordOf(index, command, outcomes));
}

const recordOf = (index: number, command: Command, outcomes: readonly Outcome[]) => ({
  index,
  at: new Date(command.at).toISOString(),
  by: command.by ?? command.principal,
  ...(command.by !== undefined && { as: command.principal }),
  what: describeCommand(command).line,
  outcome: outcomeText(outcomes),
});

function outcomeText(outcomes: readonly Outcome[]): string {
  if (outcomes.every(({ kind }) => kind === "ok")) return "ok";
  const rejections = outcomes.flatMap((one) =>
    one.kind === "refused" ? [one.rejection.kind] : [],
  );
  const kinds = [...new Set(rejections)].join(", ");
  return outcomes.length === 1 ? kinds : `${rejections.length} of ${outcomes.length}: ${kinds}`;
}

/**
 * The last index that the audit has processed, including entries that need no line. Without it, a
 * node that starts from its own snapshot could not detect a gap.
 */
class SeenIndex {
  readonly #path: string;
  readonly #timers: Timers;
  #index: number;
  #isDue = false;

  constructor(path: string, written: number, timers: Timers) {
    this.#path = path;
    this.#timers = timers;
    // The file is missing if the node is new, or predates the audit log.
    this.#index = Math.max(BOOTSTRAP_INDEX, written, Number(tryReadFile(path)) || 0);
  }

  get index(): number {
    return this.#index;
  }

  advance(index: number): void {
    this.#index = index;
    if (this.#isDue) return;
    this.#isDue = true;
    this.#timers.after(SEEN_AFTER_MILLIS, () => void this.save());
  }

  async save(): Promise<void> {
    this.#isDue = false;
    // The audit file reports disk errors. At worst, a gap is reported that does not exist.
    await writeFile(this.#path, `${this.#index}\n`, { mode: 0o600 }).catch(() => {});
  }
}
