import {
  type Holder,
  OBJECT_STORE,
  packBlob,
  SEALED_CONTENTS,
  uploadBlob,
} from "../../../engine/model/blobs/blob-id.ts";
import { type BlobChanges, noChanges } from "../../../engine/model/blobs/blob-sync.ts";
import { STORE_LEVEL } from "../../../engine/model/feature-level.ts";
import { ITEM_BUFFER } from "../../../engine/state/arrays/item-buffer.ts";
import { BLOB, UNSEALED } from "../../../engine/state/blobs/blob.ts";
import { UNUSED_OBJECT_STORE } from "../../../engine/state/blobs/object-store.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import { grownMemoryOf } from "../../../engine/state/jobs/attempts/grow-memory.ts";
import { node, reportOf } from "../../../engine/state/testing/test-cluster.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";
import { initialMember } from "./random-cluster-commands.ts";
import { type Generator, recentJob } from "./random-job-commands.ts";
import { pickOrOmit, RESOURCE_NAMES, UPLOAD_HASHES } from "./random-spec.ts";

const UPLOADS = UPLOAD_HASHES.map(uploadBlob);

/** The fourth node may never have joined, or have left. */
const randomHolder = (random: SimRandom): Holder =>
  random.pick<Holder>([initialMember(random), initialMember(random), node(4), OBJECT_STORE]);

export const recordBlobs = (holder: Holder, changes: Partial<BlobChanges>): CommandBody => ({
  kind: "record-blobs",
  ...noChanges(holder),
  ...changes,
});

/** Mostly by the node that ran the attempt; otherwise a repeated report, or another holder's. */
const seal: Generator = (random, cluster) => {
  const { state } = cluster;
  const attempts = random.chance(0.7)
    ? [...state.records(UNSEALED).values()].slice(-5)
    : state.attemptsOf(recentJob(random, cluster));
  if (attempts.length === 0) return null;
  const { id: attemptId, nodeId } = random.pick<(typeof attempts)[number]>(attempts);
  const blobs = SEALED_CONTENTS.filter(() => random.chance(0.6)).map((content) => ({
    id: packBlob(Bun.SHA256.hash(`${attemptId} ${content}`, "hex")),
    content,
    sizeBytes: random.pick([0, 100, 5_000_000]),
  }));
  const holder = random.chance(0.85) ? nodeId : randomHolder(random);
  return recordBlobs(holder, { sealed: [{ attemptId, blobs }] });
};

const changeCopies: Generator = (random, { state }) => {
  const recent = [...UPLOADS, ...[...state.records(BLOB).keys()].slice(-12)];
  const some = (chance: number) => recent.filter(() => random.chance(chance));
  const changes = { added: some(0.25), dropped: some(0.05), trimmed: some(0.1) };
  return recordBlobs(randomHolder(random), changes);
};

const upload: Generator = (random) =>
  recordBlobs(randomHolder(random), { uploads: [{ id: random.pick(UPLOADS), sizeBytes: 2_048 }] });

const setObjectStore: Generator = (random, { now }) => {
  const working = { ...UNUSED_OBJECT_STORE, location: "s3://bucket/nl/one", backupAt: now };
  const moved = { ...working, location: "s3://bucket/nl/two", formerLocations: [working.location] };
  const failing = { ...working, error: "HTTP 403", isReadable: false, backupError: "HTTP 403" };
  return { kind: "set-object-store", state: random.pick([null, working, moved, failing]) };
};

const finishEvacuation: Generator = (random, { state, now }) => {
  const nodeId = initialMember(random);
  const drainStartedAt = state.nodes.get(nodeId)?.drain?.startedAt ?? now;
  const remaining = random.pick(["", "the output of 2 jobs"]);
  return { kind: "finish-evacuation", nodeId, drainStartedAt, remaining };
};

const failWithoutInputs: Generator = (random, cluster) => ({
  kind: "fail-without-inputs",
  jobs: [{ jobId: recentJob(random, cluster), detail: "its upload is lost" }],
});

const feedItems: Generator = (random, { state }) => {
  const buffers = [...state.records(ITEM_BUFFER).values()];
  if (buffers.length === 0) return null;
  const { id: jobId, nextOffset, nextIndex } = random.pick(buffers);
  return {
    kind: "feed-items",
    jobId,
    fromOffset: random.chance(0.9) ? nextOffset : 0,
    nextOffset: nextOffset + 6,
    nextIndex: nextIndex + 3,
    items: ["x", "y", "z"],
    error: random.chance(0.1) ? "the list is lost" : "",
  };
};

/** Offers a node the ready jobs that are like one that it has. */
const assignAhead: Generator = (random, { state, now }) => {
  if (state.featureLevel < STORE_LEVEL) return null;
  const nodeId = initialMember(random);
  const specs = new Set(state.liveAttempts(nodeId).map(({ jobId }) => state.jobs.get(jobId)?.spec));
  const similar = [...state.ready(now)].filter(({ spec }) => specs.has(spec)).slice(0, 3);
  const assignments = similar.map(({ id, run, spec }) => ({
    jobId: id,
    number: (run?.attempt ?? 0) + 1,
    nodeId,
    cause: run?.cause ?? "first",
    isAhead: true,
    grownMemoryBytes: grownMemoryOf(spec),
  }));
  return assignments.length === 0 ? null : { kind: "assign-attempts", assignments };
};

const recall: Generator = (random, { state }) => {
  const attemptIds = state.liveAttempts(initialMember(random)).map(({ id }) => id);
  return { kind: "recall-attempts", attemptIds: attemptIds.filter(() => random.chance(0.5)) };
};

const returnRecalled: Generator = (random, { state }) => {
  const recalled = state.liveAttempts(initialMember(random)).filter(({ isRecalled }) => isRecalled);
  const reports = recalled.map((attempt) => reportOf(attempt, { end: "drained" }));
  return reports.length === 0 ? null : { kind: "report-attempts", reports };
};

export const setResource: Generator = (random) => ({
  kind: "set-resource",
  name: random.pick(RESOURCE_NAMES),
  changes: [{ node: random.pick(["", "*", "n1"]), amount: pickOrOmit(random, [1, 4, 8]) }],
  replace: random.chance(0.3),
});

const setJobDefaults: Generator = (random) => ({
  kind: "set-job-defaults",
  image: pickOrOmit(random, ["", "debian:13"]),
  driver: pickOrOmit(random, ["", "process"]),
  memoryBytes: pickOrOmit(random, [0, 2 ** 30]),
  timeoutMillis: pickOrOmit(random, [0, 60_000]),
});

/** The commands of `STORE_LEVEL`, each with its weight. */
export const STORE_GENERATORS: readonly (readonly [number, Generator])[] = [
  [14, seal],
  [10, changeCopies],
  [1, upload],
  [1, () => ({ kind: "forget-uploads", ids: UPLOADS })],
  [1, setObjectStore],
  [2, finishEvacuation],
  [2, failWithoutInputs],
  [3, feedItems],
  [30, assignAhead],
  [4, recall],
  [6, returnRecalled],
  [2, setResource],
  [1, setJobDefaults],
];
