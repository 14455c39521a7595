import type { Result } from "../lib/result.ts";
import {
  following,
  type Index,
  NOBODY,
  type PeerId,
  type Term,
  type UnixMillis,
} from "../model/ids.ts";
import type { StorageError } from "../platform/log-store.ts";
import { confAfter } from "../raft/conf-after.ts";
import { encodeConfChange } from "../raft/conf-codec.ts";
import type {
  ConfChange,
  ConfState,
  Entry,
  EntryKind,
  PersistJob,
  SnapshotMeta,
} from "../raft/types.ts";
import { INDEXES_SKIPPED } from "../state/cluster/restored-index.ts";
import type { CommandBody } from "../state/command.ts";
import { encodeCommand } from "../state/command-codec.ts";
import { NODE } from "../state/nodes/node.ts";
import { leaveLocation } from "../state/snapshot/restore-objects.ts";
import { encodeState } from "../state/snapshot/state-walk.ts";
import { nodeFiles } from "../storage/node-files.ts";
import { addRecovery, unmarkSuperseded } from "../storage/small-files/recovery-files.ts";
import { digestOf, writeSnapshotFile } from "../storage/snapshots/snapshot-bytes.ts";
import { attempt } from "../storage/storage-exception.ts";
import type { StoppedNode } from "./stopped-node.ts";

export type Recovered = {
  readonly term: Term;
  /** The range of entries that the recovery added to the log. */
  readonly firstIndex: Index;
  readonly lastIndex: Index;
};

const LEAVE: ConfChange = { changes: [], transition: "auto", context: new Uint8Array(0) };

/**
 * Makes this node's log authoritative: all of it is committed, and this node becomes the only
 * voter, in a new term. The log records the recovery in a membership change and marks the other
 * members as leaving. This is one transaction, which also clears any damage flag.
 *
 * The data gets the store ID `storeId`, so if the other members are still alive, neither side
 * accepts the other. The log index jumps far beyond theirs, and so do the fencing tokens.
 * The former ID is kept, so that members that were down yield to this node (ADR-0136).
 */
export function recoverNode(
  node: StoppedNode,
  now: UnixMillis,
  storeId: string,
): Result<Recovered, StorageError> {
  const { log, boot, self, directory } = node;
  const formerStoreId = node.state.nodes.get(self.nodeId)?.storeId;
  node.state.skipTo((boot.lastIndex + INDEXES_SKIPPED) as Index);
  const snapshot = writeSnapshot(node, storeId);
  if (!snapshot.ok) return snapshot;
  const noted = attempt(`writing to ${directory}`, () => {
    if (formerStoreId !== undefined) addRecovery(directory, { formerStoreId, atMillis: now });
  });
  if (!noted.ok) return noted;
  const term = following(boot.hardState?.term ?? node.snapshot.term);
  const entries = recoveryEntries(node, term, now);
  const firstIndex = following(snapshot.value.index);
  const lastIndex = (snapshot.value.index + entries.length) as Index;
  const job: PersistJob = {
    seq: 1,
    hardState: { term, votedFor: self.peerId, commit: lastIndex },
    entries,
    snapshot: snapshot.value,
    fsync: true,
    isRepair: true,
  };
  const written = log.writeAsStore(storeId, [job]);
  if (!written.ok) return written;
  return attempt(`writing to ${directory}`, () => {
    unmarkSuperseded(directory);
    return { term, firstIndex, lastIndex };
  });
}

/**
 * A snapshot of the final state, which already has the new store ID. Joining nodes start from it. A
 * node that replayed the old log would reject the leader before reaching the change of ID.
 */
function writeSnapshot(
  { directory, boot, state, conf, self, snapshot: last }: StoppedNode,
  storeId: string,
): Result<SnapshotMeta, StorageError> {
  const own = state.nodes.get(self.nodeId);
  if (own !== undefined) state.table(NODE).put({ ...own, storeId });
  leaveLocation(state, state);
  const bytes = encodeState(state);
  const digest = digestOf(bytes);
  const id = `recovered-${storeId}`;
  const { snapshots } = nodeFiles(directory);
  return attempt(`writing a snapshot to ${snapshots}`, () => {
    writeSnapshotFile(snapshots, id, bytes);
    const term = boot.termRuns.at(-1)?.term ?? last.term;
    const position = { index: state.appliedIndex, term };
    return { ...position, conf, id, bytes: digest.bytes, sha256: digest.sha256() };
  });
}

function recoveryEntries(node: StoppedNode, term: Term, now: UnixMillis): readonly Entry[] {
  const entries: Entry[] = [];
  const append = (kind: EntryKind, data: Uint8Array): Entry => {
    const index = (node.state.appliedIndex + entries.length + 1) as Index;
    const entry: Entry = { index, term, kind, data };
    entries.push(entry);
    return entry;
  };
  let conf = node.conf;
  const change = (next: ConfChange): void => {
    conf = confAfter(conf, append("conf", encodeConfChange(next)));
  };
  if (conf.votersOutgoing.length > 0) change(LEAVE);
  const alone = onlySelf(conf, node.self.peerId, now);
  if (alone !== null) {
    change(alone);
    change(LEAVE);
  }
  for (const { id, peerId, seat } of node.state.commonNodes.values()) {
    if (peerId === NOBODY || peerId === node.self.peerId || seat === "leaving") continue;
    append(
      "normal",
      encodeRecoveryCommand(node, now, { kind: "leave-node", nodeId: id, deadlineMillis: 0 }),
    );
  }
  // A log that only held what was committed still gets an entry of the new term.
  if (entries.length === 0) append("noop", new Uint8Array(0));
  return entries;
}

/** Null when there are no other members. Uses a joint configuration, like any such change. */
function onlySelf(conf: ConfState, self: PeerId, now: UnixMillis): ConfChange | null {
  const others = [...conf.voters, ...conf.learners].filter((id) => id !== self);
  if (others.length === 0) return null;
  return {
    changes: [{ op: "voter", id: self }, ...others.map((id) => ({ op: "remove" as const, id }))],
    transition: "explicit",
    context: new TextEncoder().encode(`nl cluster recover at ${new Date(now).toISOString()}`),
  };
}

const encodeRecoveryCommand = (node: StoppedNode, now: UnixMillis, body: CommandBody): Uint8Array =>
  encodeCommand({
    level: node.state.featureLevel,
    at: Math.max(now, node.state.appliedAt) as UnixMillis,
    principal: `node/${node.self.nodeId}`,
    body,
  });
