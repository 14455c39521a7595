import { z } from "zod";
import type {
  ClusterStatus,
  JobCounts,
  Latency,
  LogEntry,
  Losses,
  MachineLoss,
  Member,
  PeerStatus,
} from "../../proto/gen/nl/v1/cluster.ts";
import type { Drain, Node } from "../../proto/gen/nl/v1/nodes.ts";
import type { ResourcePool } from "../../proto/gen/nl/v1/shares.ts";
import { NODE_STATUSES } from "../model/node/node-status.ts";
import { boolean, number, oneOf, type ShapeOf, text, texts } from "./schema-parts.ts";

/** These records are the protobuf messages themselves, as JSON. */

const drain = z.strictObject({
  startedAt: number,
  principal: text,
  message: text,
  hasDefaultDeadline: boolean
    .optional()
    .describe("No user chose the deadline, so it stops only jobs that start again"),
} satisfies ShapeOf<Drain>);

const latency = z
  .strictObject({
    count: number,
    p50Micros: number,
    p99Micros: number,
    maxMicros: number,
  } satisfies ShapeOf<Latency>)
  .meta({ id: "Latency" });

const peer = z.strictObject({
  nodeId: text,
  peerId: number,
  address: text,
  role: text,
  matchIndex: number,
  nextIndex: number,
  inflight: number,
  lag: number,
  active: boolean,
  known: boolean,
  progress: text,
  inflightBytes: number,
  session: number,
  applyLag: number,
  heartbeat: latency.optional(),
  logWrite: latency.optional(),
  clockAheadMillis: number,
  zoneRules: text.optional(),
  nonVoter: text.optional(),
} satisfies ShapeOf<PeerStatus>);

const counts = z.strictObject({
  pending: number,
  assigned: number,
  running: number,
  completed: number,
  failed: number,
  cancelled: number,
} satisfies ShapeOf<JobCounts>);

export const resourcePool = z.strictObject({
  name: text.describe("The name of the resource, or gpu"),
  node: text.describe("Empty for the cluster"),
  amount: number,
  used: number,
  holders: z.array(z.strictObject({ jobId: text, ids: texts })),
} satisfies ShapeOf<ResourcePool>);

export const clusterEvent = z.strictObject({
  at: number,
  kind: text,
  nodeId: text,
  state: text,
  text,
});

export const node = z.strictObject({
  id: text,
  peerId: number,
  roles: texts,
  rpcAddress: text,
  httpAddress: text,
  status: text
    .optional()
    .describe(`One of: ${NODE_STATUSES.join(", ")}. Later releases may add values`),
  statusCause: text.optional().describe("The reason for the status, in words; may be empty"),
  liveness: oneOf(["alive", "suspect", "lost"]),
  eligibility: oneOf(["ready", "draining", "drained"]),
  drainDeadlineAt: number,
  cpuMillis: number,
  memoryBytes: number,
  slots: number,
  running: number,
  assigned: number,
  drivers: texts,
  labels: z.record(text, text),
  version: text,
  lastHeardMillis: number,
  lowDisk: boolean,
  drain: drain.optional(),
  uncopiedData: text
    .optional()
    .describe("For a drained node: the data that no other node could take"),
  resources: z.array(resourcePool),
  unreachable: text
    .optional()
    .describe("For a worker node that the responding server cannot connect to: the remedy"),
  owner: text.optional().describe("user/NAME, for a personal worker"),
  temporary: boolean.optional().describe("Set for a temporary worker"),
  endsAt: number.optional().describe("When a temporary worker's lifetime ends, if it has one"),
} satisfies ShapeOf<Node>);

export const status = z.strictObject({
  clusterId: text,
  clusterName: text,
  nodeId: text.describe("The node that responded"),
  leaderId: text,
  term: number,
  commitIndex: number,
  appliedIndex: number,
  lastIndex: number,
  role: text,
  peers: z.array(peer),
  counts: counts.optional(),
  uptimeMillis: number,
  version: text,
  featureLevel: number,
  digestAgeMillis: number,
  ready: boolean,
  stateHash: text,
  warnings: texts,
  alerts: z.array(z.strictObject({ schedule: text, kind: text, since: number, detail: text })),
  firstIndex: number,
  durableIndex: number,
  snapshotIndex: number,
  votedFor: text,
  diskStalled: boolean,
  transferee: text,
  uncommittedBytes: number,
  logWrite: latency.optional(),
  commit: latency.optional(),
  apply: latency.optional(),
  loopLag: latency.optional(),
  webAddress: text,
  elements: counts.optional(),
  objectStore: z.strictObject({ location: text, available: boolean, backupAt: number }).optional(),
  skippedJobs: number.optional().describe("Cancelled jobs that were skipped, without elements"),
  skippedElements: number.optional().describe("Cancelled array elements that were skipped"),
  awaitingApproval: number.optional().describe("Jobs that wait for approval, if there are any"),
  nextRun: z.strictObject({ schedule: text, at: number }).optional(),
  pause: z.strictObject({ startedAt: number, principal: text, message: text }).optional(),
  recent: z
    .strictObject({
      events: z.array(clusterEvent),
    })
    .optional(),
} satisfies ShapeOf<ClusterStatus>);

export const member = z.strictObject({
  nodeId: text,
  peerId: number,
  role: text,
  seat: text,
  rpcAddress: text,
  httpAddress: text,
  storeId: text,
  owner: text.optional().describe("user/NAME, for a personal worker"),
  matchIndex: number,
  lag: number,
  known: boolean,
  active: boolean,
  liveness: text,
  running: number,
  standby: boolean.optional(),
} satisfies ShapeOf<Member>);

export const logEntry = z.strictObject({
  index: number,
  term: number,
  kind: text,
  bytes: number,
  committed: boolean,
  command: text,
  summary: text,
} satisfies ShapeOf<LogEntry>);

/** The response to a write: the log index at which it took effect. */
export const done = z.strictObject({ index: number });

const machineLoss = z.strictObject({
  name: text,
  nodes: texts,
  servers: texts,
  voters: texts,
  down: boolean.describe("All its nodes are down"),
  quorumLost: boolean.describe("The other machines have no quorum"),
  schedules: texts.describe("The schedules that can run now, but not without it"),
  templates: texts.describe("The templates with an upload that only it has"),
  keptFiles: texts.describe("The schedules with a kept run whose files only it has"),
  notifications: boolean.describe("Notifications may stop"),
  signOn: boolean.describe("Single sign-on may stop"),
  backups: boolean.optional().describe("Timed backups may stop"),
  sharesHostWith: texts.describe("The other machines with servers that run on the same kernel"),
} satisfies ShapeOf<MachineLoss>);

export const losses = z.strictObject({
  machines: z.array(machineLoss).describe("Empty if the cluster has one machine"),
  stopped: z
    .array(z.strictObject({ name: text, reason: text }))
    .describe("The schedules that cannot run now"),
  differences: z
    .array(z.strictObject({ setting: text, groups: z.array(z.strictObject({ nodes: texts })) }))
    .describe("The settings that differ, with the servers grouped by value"),
  unpublished: texts.describe("The servers whose settings are unknown"),
  loopback: texts.describe("The servers with a mail server or webhook host on loopback"),
  adoptedKeepMillis: number
    .optional()
    .describe("The keep-jobs of a removed server, while it applies"),
} satisfies ShapeOf<Losses>);
