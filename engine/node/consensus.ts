import { join } from "node:path";
import type { ControlLink } from "../platform/control-link.ts";
import type { Platform } from "../platform/ports.ts";
import { recordedRaft } from "../raft/recorded-raft.ts";
import type { RecordKeeper } from "../raft/recording.ts";
import { createReplica } from "../replica/create-replica.ts";
import { fitSpecCaches } from "../state/jobs/spec-cache.ts";
import { LastInputs } from "../storage/recording/last-inputs.ts";
import { RecordingFile } from "../storage/recording/recording-file.ts";
import {
  absenceFile,
  markSuperseded,
  readRecoveries,
} from "../storage/small-files/recovery-files.ts";
import { TlsSnapshotLink } from "../transport/snapshots/tls-snapshot-link.ts";
import { TlsTransport } from "../transport/tls-transport.ts";
import { memoryBytes } from "./machine-memory.ts";
import type { NodeFailure } from "./node-failure.ts";
import type { NodeParts } from "./server.ts";
import { Succession } from "./succession.ts";

/** Limit on the records read in one slice of a snapshot, in addition to the time limit. */
const SNAPSHOT_SLICE_RECORDS = 4_096;
const PROPOSALS_MAX = 256;
const COMMIT_WAIT_MILLIS = 5_000;

/** One Raft node: its log, its links to the peers, and the loop that drives it. */
export function consensus(
  parts: NodeParts,
  platform: Platform,
  fail: (failure: NodeFailure) => void,
) {
  fitSpecCaches(memoryBytes());
  const { identity, tls, logger, config, logStore, snapshots, directory } = parts;
  const recoveries = readRecoveries(directory);
  const transport = new TlsTransport({
    clusterId: identity.clusterId,
    self: { ...identity, address: parts.rpcAddress },
    membersAt: config.membersAt,
    recoveredAt: (id) => recoveries.find(({ formerStoreId }) => formerStoreId === id)?.atMillis,
    onSuccessor: (successor) => succession.onSuccessor(successor),
    tls,
    logger,
    ...platform,
  });
  const keepers = recordKeepers(parts);
  const snapshotLink = snapshotLinkOf(parts, { ...platform, handshake: transport });
  const replica = createReplica({
    ...identity,
    createRaft: (config, boot) => recordedRaft(config, boot, keepers),
    tickMillis: config.tickMillis,
    electionTicks: config.electionTicksMin,
    heartbeatTicks: config.heartbeatTicks,
    campaigns: config.campaigns,
    mayCampaign: () => transport.hasTriedAll() && !succession.hasSuccessor,
    maxWaitingProposals: PROPOSALS_MAX,
    commitWaitMillis: COMMIT_WAIT_MILLIS,
    snapshots: { ...config.snapshots, recordsPerSlice: SNAPSHOT_SLICE_RECORDS },
    platform: { ...platform, logStore, snapshots, snapshotLink, transport, logger },
  });
  const succession: Succession = new Succession({
    self: identity.peerId,
    electionMillis: config.electionTicksMin * config.tickMillis,
    store: absenceFile(directory),
    ...platform,
    isOnlyVoter: () => String(replica.status().raft.conf.voters) === String(identity.peerId),
    isPeerUnreachable: () => transport.unreachable().length > 0,
    onYield: (reason) => {
      markSuperseded(directory, reason);
      replica.stop({ handOver: false }, () => fail({ reason, error: null, isRejected: true }));
    },
  });
  replica.listen({
    onRole: ({ leader }) => succession.onLeader(leader),
    onStopped: (reason, error, isRejected) => fail({ reason, error, isRejected }),
  });
  return { replica, transport, snapshotLink, succession };
}

/** The other copy may reach only a follower, but the leader raises the alert. */
export const reportingDiverged = (link: ControlLink, transport: TlsTransport): ControlLink => ({
  ...link,
  heartbeat: (beat, done) =>
    link.heartbeat({ ...beat, divergedWarning: transport.warnings()[0] }, done),
});

function snapshotLinkOf(
  { identity, tls, logger, snapshots }: NodeParts,
  { clock, timers, handshake }: Platform & { readonly handshake: TlsTransport },
): TlsSnapshotLink {
  const { clusterId } = identity;
  const store = snapshots;
  return new TlsSnapshotLink({ clusterId, handshake, tls, store, timers, clock, logger });
}

const LAST_INPUTS_FILE = "broken.nlrec";

/** Always records the latest inputs in memory, and all inputs to a file if requested. */
function recordKeepers({ directory, config, version, logger }: NodeParts): RecordKeeper[] {
  const lastInputs = new LastInputs({
    path: join(directory, LAST_INPUTS_FILE),
    version,
    onBroken: (dump) =>
      "path" in dump
        ? logger.log("error", `internal error; replay with: bun run replay ${dump.path}`)
        : logger.log("error", dump.reason),
  });
  if (config.record === null) return [lastInputs];
  const { path, maxBytes } = config.record;
  logger.log("info", "recording every input of the Raft core", { path, maxBytes });
  const onFailed = (reason: string) => logger.log("error", reason);
  return [lastInputs, new RecordingFile({ path, maxBytes, version, onFailed })];
}
