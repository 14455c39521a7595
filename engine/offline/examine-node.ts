import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { Index, NodeId, PeerId, Term } from "../model/ids.ts";
import type { StorageError } from "../platform/log-store.ts";
import { readIdentity } from "../storage/data-directory.ts";
import { releaseBallastWhenFull } from "../storage/disk/disk-watch.ts";
import { readMark } from "../storage/mark-file.ts";
import { nodeFiles } from "../storage/node-files.ts";
import type { Damage } from "../storage/open-log.ts";
import { SqliteLog } from "../storage/sqlite-log.ts";
import { openStoppedNode, type StoppedNode } from "./stopped-node.ts";

/** The finding for one file: a status and a message. */
export type FileFinding = {
  readonly file: string;
  readonly state: "whole" | "damaged" | "missing";
  readonly detail: string;
};

/** What a node would do with its data if it were started now. */
export type Verdict = "starts-whole" | "starts-damaged" | "needs-later-nl" | "refuses";

export type Examination = {
  readonly files: readonly FileFinding[];
  readonly verdict: Verdict;
  /** Null when the state cannot be reconstructed from the data. */
  readonly node: ExaminedNode | null;
};

export type ExaminedNode = {
  readonly self: StoppedNode["self"];
  readonly lastIndex: Index;
  readonly commitIndex: Index;
  readonly term: Term;
  /** The term of the log's last entry. */
  readonly lastTerm: Term;
  readonly jobCount: number;
  /** Every other member of the Raft group, with its address as this node knows it. */
  readonly others: readonly OtherMember[];
};

export type OtherMember = {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  readonly address: string;
  readonly isVoter: boolean;
};

/**
 * Examines a copy of a stopped node's data. The directory is not changed, except that the ballast
 * is released on a full disk, as at every start.
 */
export function examineNode(directory: string): Examination {
  releaseBallastWhenFull(directory);
  const copy = mkdtempSync(join(tmpdir(), "nl-examine-"));
  try {
    copyData(directory, copy);
    const marked = markFinding(directory);
    const identity = readIdentity(copy);
    if (!identity.ok) {
      return withoutNode([logFinding(directory, identity.error.detail), marked], "refuses");
    }
    const opened = openStoppedNode(copy, identity.value);
    if (!opened.ok) {
      const verdict = verdictWithoutState(copy, opened.error);
      const log = logFinding(directory, opened.error.detail);
      const isWhole = verdict === "starts-whole" || verdict === "needs-later-nl";
      return withoutNode([isWhole ? { ...log, state: "whole" } : log, marked], verdict);
    }
    const { damage, isRebuilt } = opened.value.log;
    const node = describe(opened.value);
    opened.value.log.close();
    const isWhole = !isRebuilt && (damage === null || damage === "no-mark");
    const state = isWhole ? "whole" : "damaged";
    const undamaged = isRebuilt ? CORRUPT_FILE : "nothing is missing";
    const found = damage === null ? undamaged : DAMAGE_TEXTS[damage];
    const detail = `${found}; intact up to entry ${node.lastIndex} of term ${node.lastTerm}`;
    const log: FileFinding = { file: "log.sqlite", state, detail };
    const verdict = damage === null ? "starts-whole" : "starts-damaged";
    return { files: [log, marked, snapshotFinding(opened.value)], verdict, node };
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

const withoutNode = (files: readonly FileFinding[], verdict: Verdict): Examination => ({
  files,
  verdict,
  node: null,
});

/** The data yields no state, but peers may send this node one, as they do for a new node. */
function verdictWithoutState(copy: string, { kind }: StorageError): Verdict {
  if (kind === "later") return "needs-later-nl";
  const monotonicMillis = (): number => performance.now();
  const log = new SqliteLog({
    directory: copy,
    expected: null,
    snapshotFile: "must-be-whole",
    monotonicMillis,
  });
  const booted = log.boot();
  const { damage } = log;
  log.close();
  if (!booted.ok || booted.value.lastIndex > 0) return "refuses";
  return damage === null ? "starts-whole" : "starts-damaged";
}

function copyData(directory: string, copy: string): void {
  const { log, wal, mark, snapshots } = nodeFiles(directory);
  const paths = [log, wal, mark].filter(existsSync);
  for (const path of paths) copyFileSync(path, join(copy, basename(path)));
  if (!existsSync(snapshots)) return;
  mkdirSync(join(copy, "snapshots"));
  for (const name of readdirSync(snapshots)) {
    copyFileSync(join(snapshots, name), join(copy, "snapshots", name));
  }
}

function logFinding(directory: string, detail: string): FileFinding {
  const { log } = nodeFiles(directory);
  const state = existsSync(log) ? "damaged" : "missing";
  return { file: "log.sqlite", state, detail: withoutCopy(detail, directory) };
}

/** Findings about the copy apply to the original directory. */
const withoutCopy = (detail: string, directory: string): string =>
  detail.replaceAll(new RegExp(`${tmpdir()}/nl-examine-\\w+`, "g"), directory);

function markFinding(directory: string): FileFinding {
  const { mark: path } = nodeFiles(directory);
  const file = "mark";
  if (!existsSync(path)) {
    return {
      file,
      state: "missing",
      detail: "this node's term and vote are known only from its log",
    };
  }
  const mark = readMark(path);
  if (mark === null) {
    return { file, state: "damaged", detail: "both of its slots are corrupt" };
  }
  const { term, votedFor, last } = mark;
  const detail = `term ${term}, vote for ${votedFor}, log up to entry ${last.index}`;
  return { file, state: "whole", detail };
}

const snapshotFinding = ({ snapshot }: StoppedNode): FileFinding => ({
  file: join("snapshots", snapshot.id),
  state: "whole",
  detail: `the state at entry ${snapshot.index}`,
});

function describe({ boot, state, conf, self, snapshot }: StoppedNode): ExaminedNode {
  const voters = new Set<PeerId>([...conf.voters, ...conf.votersOutgoing]);
  const members = new Set<PeerId>([...voters, ...conf.learners, ...conf.learnersNext]);
  const records = [...state.commonNodes.values()].filter(({ peerId }) => members.has(peerId));
  return {
    self,
    lastIndex: boot.lastIndex,
    commitIndex: boot.hardState?.commit ?? snapshot.index,
    term: boot.hardState?.term ?? snapshot.term,
    lastTerm: boot.termRuns.at(-1)?.term ?? snapshot.term,
    jobCount: state.jobs.size,
    others: records
      .filter(({ peerId }) => peerId !== self.peerId)
      .map(({ id, peerId, rpcAddress }) => ({
        nodeId: id,
        peerId,
        address: rpcAddress,
        isVoter: voters.has(peerId),
      })),
  };
}

const CORRUPT_FILE =
  "its entries are intact, but the file structure is damaged: the next start rebuilds it";

/** A description of each damage for users. */
const DAMAGE_TEXTS: Readonly<Record<Damage, string>> = {
  "no-mark": "no sign of missing data, but this cannot be verified without the mark file",
  "not-yet-repaired": "it was found damaged earlier and has not been repaired yet",
  "wal-cut-short": "its write-ahead log has lost durable transactions",
  "chain-broken": "an entry is corrupt",
  "mark-not-in-log": "it lacks the entry that the mark file records",
  "vote-behind-mark": "it lacks a vote that the mark file records",
  "hard-state-unreadable": "its record of term and vote is corrupt",
  "commit-beyond-log": "it ends before the known commit index",
  "snapshot-lost": "the snapshot that it starts from is corrupt",
};
