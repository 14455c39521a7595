import {
  COPY_LEVEL,
  INTERRUPTION_LEVEL,
  MACHINES_LEVEL,
  PERSONAL_LEVEL,
  V1_LEVEL,
} from "../../model/feature-level.ts";
import type { DrainIntent, NodeRecord, NodeRole } from "../cluster-state.ts";
import {
  choice,
  type Field,
  flag,
  group,
  later,
  list,
  number,
  omittable,
  text,
  word,
} from "../store/record-fields.ts";
import { indexedKind, recordKind } from "../store/record-kind.ts";
import { MachineIndex } from "./machine-index.ts";
import { NODE_ROLE } from "./node-role.ts";

const intentField = group<DrainIntent>({
  startedAt: number(),
  deadlineAt: number(),
  message: text(),
  principal: word(),
});
const words = list(word());

const drain: Field<DrainIntent | null> = {
  write(writer, intent) {
    writer.flag(intent !== null);
    if (intent !== null) intentField.write(writer, intent);
  },
  read: (reader) => (reader.flag() ? intentField.read(reader) : null),
  feed(hasher, intent) {
    hasher.number(intent === null ? null : intent.startedAt);
    if (intent === null) return;
    hasher.number(intent.deadlineAt);
    hasher.texts([intent.message, intent.principal]);
  },
  since: null,
};

const labels: Field<NodeRecord["labels"]> = {
  write: (writer, values) => words.write(writer, Object.entries(values).flat()),
  read(reader) {
    const read = words.read(reader);
    const pairs: [string, string][] = [];
    for (let i = 0; i + 1 < read.length; i += 2) pairs.push([read[i] ?? "", read[i + 1] ?? ""]);
    return Object.fromEntries(pairs);
  },
  feed(hasher, values) {
    for (const key of Object.keys(values).sort()) hasher.texts([key, values[key] ?? ""]);
  },
  since: null,
};

const kind = recordKind<NodeRecord>({
  name: "node",
  // Nodes have their own snapshot section, so no kind number precedes them.
  number: 0,
  level: 1,
  deletion: "by-command",
  isRestored: false,
  fields: {
    id: word(),
    peerId: number(),
    seat: choice({ none: 0, voter: 1, learner: 2, leaving: 3 }),
    storeId: text(),
    roles: list<NodeRole>(NODE_ROLE),
    rpcAddress: text(),
    httpAddress: text(),
    liveness: choice({ lost: 0, alive: 1 }),
    drain,
    cpuMillis: number(),
    memoryBytes: number(),
    slots: number(),
    drivers: words,
    labels,
    featureLevel: number(),
    version: word(),
    registered: flag(),
    isTemporary: later(V1_LEVEL, false, flag()),
    endsAt: later(V1_LEVEL, 0, number()),
    isPromoted: omittable(MACHINES_LEVEL, flag()),
    adoptedKeepMillis: omittable(MACHINES_LEVEL, number()),
    owner: omittable(PERSONAL_LEVEL, word()),
    adoptedBackupKeep: omittable(MACHINES_LEVEL, number()),
    isCopy: omittable(COPY_LEVEL, flag()),
    hasDefaultDeadline: omittable(INTERRUPTION_LEVEL, flag()),
  },
  hashedAs: {
    tag: 3,
    order: [
      ...(["id", "peerId", "seat", "storeId", "roles", "rpcAddress", "httpAddress"] as const),
      ...(["liveness", "cpuMillis", "memoryBytes", "slots", "drivers", "labels"] as const),
      ...(["featureLevel", "version", "registered", "drain"] as const),
    ],
  },
});

export const NODE = indexedKind(kind, () => new MachineIndex());
