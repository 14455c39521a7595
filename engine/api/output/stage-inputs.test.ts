import { expect, test } from "bun:test";
import { err, ok, type Result } from "../../lib/result.ts";
import { tarHeader } from "../../lib/tar-header.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import {
  type AttemptId,
  attemptId,
  type Index,
  type JobId,
  type NodeId,
  type PeerId,
} from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NOTHING_RAN } from "../../model/run-facts.ts";
import type { ArtifactChunk } from "../../platform/artifact-reader.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import { FEATURE_LEVEL } from "../../state/feature-level.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { decodeRequest, encodeRequest } from "../../task-host/wire.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { specOf } from "../testing/live-cluster.ts";
import { stageInputs } from "./stage-inputs.ts";

const SILENT = err(nlError("unreachable", "node n2 is silent"));

/** Longer than virtual time can get on while real files are written. */
const START_MILLIS = 60_000;

type Left = Result<ArtifactChunk, NlError>;

/** A job `build` has run on another node, which serves `left`; its dependent is to start here. */
function afterBuild(build: string, left: Left, upload = "") {
  const node = new FakeNode({ size: 3 });
  async function* readArtifacts() {
    yield left;
  }
  const nothingHere = (): never => {
    throw new Error("this node has nothing of that attempt");
  };
  const outputLink = { read: nothingHere, readArtifacts };
  Object.assign(node.context, { outputLink, artifactReader: { readArtifacts: nothingHere } });
  const other = node.cluster.nodes.find(({ nodeId }) => nodeId !== node.context.nodeId);
  if (other === undefined) throw new Error("another node");
  for (const { nodeId, peerId } of node.cluster.nodes) register(node, nodeId, peerId);
  const use = `${build.slice(1)}s`;
  const spec = { ...specOf("echo"), startTimeoutMillis: START_MILLIS };
  run(node, other.nodeId, build, { ...spec, name: "build", result: "n.json" });
  const waiting: JobSpec = { ...spec, upload, after: [{ job: build, when: "success" }] };
  submit(node, use, waiting);
  assign(node, node.context.nodeId, use);
  const request: TaskRequest = {
    attemptId: attemptId(use as JobId, 1),
    fence: 1,
    clusterId: "",
    principal: "",
    spec: waiting,
  };
  const bring = () => node.settle(stageInputs(node.context, request));
  return { node, other: other.nodeId, request, bring };
}

function register(node: FakeNode, nodeId: NodeId, peerId: PeerId): void {
  const places = { rpcAddress: "127.0.0.1:7171", httpAddress: "", labels: {}, drivers: ["plain"] };
  const size = { cpuMillis: 4_000, memoryBytes: 2 ** 33, slots: 4 };
  const program = { featureLevel: FEATURE_LEVEL, version: "test", storeId: `store-${peerId}` };
  const roles = ["server", "worker"] as const;
  const info = { nodeId, peerId, roles, ...places, ...size, ...program };
  node.apply({ kind: "register-node", node: info });
}

function submit(node: FakeNode, id: string, spec: JobSpec): void {
  const jobId = id as JobId;
  node.apply({ kind: "submit-jobs", jobs: [{ jobId, spec: encodeSpec(spec) }] });
}

function assign(node: FakeNode, nodeId: NodeId, id: string): AttemptId {
  const jobId = id as JobId;
  const assignment = { jobId, number: 1, nodeId, cause: "first" } as const;
  node.apply({ kind: "assign-attempts", assignments: [assignment] });
  return attemptId(jobId, 1);
}

function run(node: FakeNode, nodeId: NodeId, id: string, spec: JobSpec): void {
  submit(node, id, spec);
  const attempt = assign(node, nodeId, id);
  const fence = node.context.replica.view.attempt(attempt)?.fence ?? (0 as Index);
  const ended = { ...NOTHING_RAN, end: "exited", exitCode: 0, phase: "exited" } as const;
  node.apply({
    kind: "report-attempts",
    reports: [{ ...ended, attemptId: attempt, nodeId, fence }],
  });
}

test("inputs on an unresponsive node are waited for until the start timeout", async () => {
  const { node, bring } = afterBuild("aaaaaaaaaaab", SILENT);

  expect(await bring()).toMatchObject({ ok: false });
  node.cluster.world.advance(START_MILLIS);

  const given = await bring();
  expect(given.ok && given.value.missing).toContain("cannot read the files of build: node n2 is");
});

test("inputs on a node that has left the cluster are not waited for", async () => {
  const { node, other, bring } = afterBuild("aaaaaaaaaaac", SILENT);
  node.apply({ kind: "leave-node", nodeId: other, deadlineMillis: 0 });
  node.apply({ kind: "forget-node", nodeId: other });

  const given = await bring();

  expect(given.ok && given.value.missing).toContain("recreate them with nl rerun aaaaaaaaaaac");
});

test("a result that is not valid JSON prevents the dependent job from starting", async () => {
  const data = Buffer.from("seven");
  const chunk = { path: "n.json", sizeBytes: 5, executable: false, offset: 0, data };
  const { node, bring } = afterBuild("aaaaaaaaaaad", ok(chunk));
  Object.assign(node.context.uploads, { put: async () => ok({ complete: true }) });

  const given = await bring();
  if (!given.ok) throw new Error(given.error);

  const told = decodeRequest(encodeRequest(given.value));
  expect(told?.missing).toBe("after: the result of build is not valid JSON");
});

test("a job gets no files from a dependency that belongs to another user", async () => {
  const { node, request } = afterBuild("aaaaaaaaaaaf", SILENT);
  const jobId = "aaaaaaaaaab0" as JobId;
  const jobs = [{ jobId, spec: encodeSpec(request.spec) }];
  node.apply({ kind: "submit-jobs", jobs }, "user/bob");
  const ofBob = { ...request, attemptId: assign(node, node.context.nodeId, jobId) };

  expect(await node.settle(stageInputs(node.context, ofBob))).toEqual(ok(ofBob));
});

test("a full disk is waited for like an unresponsive node", async () => {
  const { bring } = afterBuild("aaaaaaaaaaae", SILENT);
  const before = process.env["TMPDIR"];
  process.env["TMPDIR"] = "/dev/null";

  const given = await bring().finally(() => {
    if (before === undefined) delete process.env["TMPDIR"];
    else process.env["TMPDIR"] = before;
  });

  expect(given).toMatchObject({ ok: false, error: expect.stringContaining("after: ENOTDIR") });
});

test("inputs are added to a compressed upload after it has been decompressed", async () => {
  const chunk = {
    path: "n.json",
    sizeBytes: 1,
    executable: false,
    offset: 0,
    data: Buffer.from("7"),
  };
  const { node, bring } = afterBuild("aaaaaaaaaaaf", ok(chunk), "a".repeat(64));
  const entry = { name: "empty", link: "", size: 0, isExecutable: false, modifiedMillis: 0 };
  const tar = Buffer.concat([...tarHeader(entry), Buffer.alloc(1024)]);
  const data = Bun.gzipSync(tar);
  const stored: Uint8Array[] = [];
  Object.assign(node.context.uploads, {
    read: async () => ({ data, totalBytes: data.length }),
    put: async (put: { data: Uint8Array }) => ok({ complete: stored.push(put.data) > 0 }),
  });

  await bring();

  expect(Buffer.concat(stored).subarray(0, tar.length)).toEqual(tar);
  expect(Buffer.concat(stored).includes("build/n.json")).toBe(true);
});

test("a job does not start if its dependency completed without writing its result", async () => {
  const chunk = {
    path: "other",
    sizeBytes: 0,
    executable: false,
    offset: 0,
    data: Buffer.alloc(0),
  };
  const { bring } = afterBuild("aaaaaaaaaaag", ok(chunk));

  const given = await bring();

  expect(given.ok && given.value.missing).toBe(
    "after: build completed without writing its result file n.json",
  );
});
