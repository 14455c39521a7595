import type { AttemptId, NodeId } from "../../model/ids.ts";
import type { NotificationSettings } from "../../model/notification-settings.ts";
import type { ArtifactReader } from "../../platform/artifact-reader.ts";
import type { Clock } from "../../platform/clock.ts";
import type { CopyStore } from "../../platform/copy-store.ts";
import type { InputWriter } from "../../platform/input-writer.ts";
import type { LeaderLink } from "../../platform/leader-link.ts";
import type { Logger } from "../../platform/logger.ts";
import type { OutputLink } from "../../platform/output-link.ts";
import type { OutputReader } from "../../platform/output-reader.ts";
import type { Random } from "../../platform/random.ts";
import type { ReloadSettings } from "../../platform/reload-settings.ts";
import type { TaskExec } from "../../platform/task-exec.ts";
import type { TaskSignaller } from "../../platform/task-signaller.ts";
import type { Timers } from "../../platform/timers.ts";
import type { UploadStore } from "../../platform/upload-store.ts";
import type { Replica } from "../../replica/replica.ts";
import type { Denial } from "../../security/audit/denial-counts.ts";
import type { HeldCertificates } from "../../security/certificates/held-certificates.ts";
import type { Vault } from "../../security/secrets/vault.ts";
import type { Access } from "../../security/tokens/access.ts";
import type { DigestCache } from "../cluster/digest-cache.ts";
import type { JobChanges } from "../jobs/job-changes.ts";
import type { Gate } from "./gate.ts";
import type { KeyedQueue } from "./keyed-queue.ts";
import type { LeaderDuties } from "./leader-duties.ts";
import type { Leadership } from "./leadership.ts";
import type { CallRates } from "./rate-limits.ts";

/** Everything the API needs from the node it serves. */
export type ApiDeps = {
  readonly nodeId: NodeId;
  readonly version: string;
  readonly replica: Replica;
  readonly duties: LeaderDuties;
  readonly leaderLink: LeaderLink;
  /** Output of attempts that ran elsewhere. */
  readonly outputLink: OutputLink;
  /** Output of attempts that ran on this machine. */
  readonly outputReader: OutputReader;
  /** What such attempts have left. */
  readonly artifactReader: ArtifactReader;
  /** To attempts that run on this machine. */
  readonly inputWriter: InputWriter;
  readonly taskSignaller: TaskSignaller;
  /** Beside attempts that run on this machine. */
  readonly taskPrograms: TaskExec;
  readonly uploads: UploadStore;
  /** Of what attempts on other nodes have left. */
  readonly copies: CopyStore;
  readonly platform: {
    readonly clock: Clock;
    readonly timers: Timers;
    readonly random: Random;
    readonly logger: Logger;
  };
  /** Null while there is room on this node's disk; else one sentence: no new jobs are taken. */
  readonly diskShortage: () => string | null;
  /** What this node shows, and the cluster's authorities. */
  readonly certificates: HeldCertificates;
  readonly access: Access;
  readonly vault: Vault;
  /** `http://127.0.0.1:PORT`, where this node's web listener is; empty = nowhere. */
  readonly webAddress: () => string;
  /** What people should know about this node, one sentence each. */
  readonly warnings: () => readonly string[];
  /** Whom this node tells of the ends of jobs while it leads. */
  readonly notifications: NotificationSettings;
  /** Of one user, at this node. */
  readonly callsPerSecond: () => number;
  /** Reads this node's settings again. */
  readonly reloadSettings: ReloadSettings;
  /** Told of every call of who asks too often. */
  readonly onRateLimited: () => void;
  /** Told of everybody who may not do what they ask. */
  readonly onRefused: (refused: Denial) => void;
  /** For the audit log: `nl exec`, and who triggered an entry that is in another user's name. */
  readonly onProgram: (begun: { readonly by: string; readonly what: string }) => void;
  /** Told of every exception that is nobody's expected failure: the node stops. */
  readonly onBug: (bug: unknown) => void;
};

/** What every operation works with. */
export type ApiContext = ApiDeps & {
  readonly leadership: Leadership;
  readonly jobChanges: JobChanges;
  /** One node at a time is told to leave: two that may go alone may be too many together. */
  readonly removals: Gate;
  /** One change of the authority at a time. */
  readonly rotations: Gate;
  /** Orders the proposals of one user that must be checked first. */
  readonly turns: KeyedQueue;
  /** The uploads that this node has built for attempts on workers, from what earlier jobs left. */
  readonly gatheredFor: Map<AttemptId, Set<string>>;
  readonly digests: DigestCache;
  readonly rates: CallRates;
  readonly startedAtMillis: number;
  /** Aborted when this node stops accepting calls: whoever waits is sent elsewhere. */
  readonly stopping: AbortSignal;
};
