import { afterAll, beforeAll, expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { Client, credentials } from "@grpc/grpc-js";
import { BlobsService } from "../../../proto/gen/nl/v1/blobs.ts";
import { ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { HostsService } from "../../../proto/gen/nl/v1/hosts.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { fingerprintOf, joinCluster } from "../../client/join-cluster.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import type { NodeLabels } from "../../model/jobs/constraints.ts";
import { machineId } from "../../model/node/machine-id.ts";
import {
  createKeyRequest,
  issueNodeCertificate,
  type KeyedCertificate,
} from "../../security/certificates/certificates.ts";
import { isWorkerCertificate } from "../../security/identity.ts";
import { proofLabels } from "../../security/machine-proof.ts";
import { parseJoinToken } from "../../security/tokens/join-token.ts";
import {
  gpuMachineKey,
  machineLabels,
  machineProofs,
} from "../../task-host/lease/machine-labels.ts";
import { LiveCluster, value } from "../testing/live-cluster.ts";
import { call } from "../testing/raw-calls.ts";

/** A personal worker joins real servers, and calls a follower with its certificate. */

const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
const NODE = { nodeId: "w1" as NodeId, storeId: "a".repeat(16), featureLevel: FEATURE_LEVEL };
const REGISTRATION = { ...NODE, roles: ["worker"], version: "test" };

let cluster: LiveCluster;
let address: string;
let certificate: X509Certificate;
let worker: Client;

beforeAll(async () => {
  cluster = await LiveCluster.start(2);
  address = (await cluster.follower()).address;
  const bea = await cluster.client({ user: "bea", role: "submitter" });
  const made = value(
    await bea.createJoinToken({ lifetimeMillis: 0, uses: 1, role: "worker", personal: true }),
  );
  const { keyPem, requestPem } = await createKeyRequest();
  const token = { tokenId: made.tokenId, secret: parseJoinToken(made.token)?.secret ?? "" };
  const claims = {
    name: "n3",
    rpcAddress: "nl-cluster:1",
    httpAddress: "localhost:1",
    learner: false,
  };
  const request = { ...REGISTRATION, ...token, ...claims, requestPem };
  const fingerprint = fingerprintOf(cluster.authority.certificatePem);
  const joined = value(await joinCluster(made.addresses[0] ?? "", fingerprint, request));
  expect(joined).not.toHaveProperty("caKeyPem");
  certificate = new X509Certificate(joined.certificatePem);
  worker = connect({ keyPem, certificatePem: joined.certificatePem });
  expect((await call(worker, WorkerService.register, REGISTRATION)).code).toBe("");
});

afterAll(async () => {
  worker.close();
  await cluster.stop();
});

function connect({ keyPem, certificatePem }: KeyedCertificate): Client {
  const ca = Buffer.from(cluster.authority.certificatePem);
  const tls = credentials.createSsl(ca, Buffer.from(keyPem), Buffer.from(certificatePem));
  return new Client(address, tls, { "grpc.ssl_target_name_override": "nl-cluster" });
}

test("the certificate is valid neither for a server nor for Raft", () => {
  const uri = `spiffe://live-cluster/personal/w1/${NODE.storeId}/user/bea`;

  expect(certificate.subjectAltName).toBe(`URI:${uri}, DNS:node-w1`);
  expect(certificate.keyUsage).toEqual([CLIENT_AUTH]);
  expect(isWorkerCertificate(certificate.raw)).toBe(true);
});

test("it acts for no other node, and reads nothing without an attempt", async () => {
  const replies = await Promise.all([
    call(worker, ForwardService.call, { principal: "user/alice:admin" }),
    call(worker, WorkerService.register, { ...REGISTRATION, roles: ["server"] }),
    call(worker, WorkerService.report, {}),
    call(worker, HostsService.holdTasks, { nodeId: "n1" }),
    call(worker, NodesService.drainNode, { nodeId: "n1" }),
    call(worker, BlobsService.getInputs, {}),
    call(worker, BlobsService.readBlobs, {}),
    call(worker, BlobsService.readBlobs, { reader: "n1" }),
  ]);

  expect(replies.map(({ code }) => code)).toEqual(replies.map(() => "forbidden"));
});

test.each([
  ["an unknown name", "w2", "user/bea", NODE.storeId],
  ["another owner", "w1", "user/eve", NODE.storeId],
  ["another data directory", "w1", "user/bea", "b".repeat(16)],
])("a certificate from before a restore, with %s, is rejected", async (_, name, owner, storeId) => {
  const names = { nodeId: name as NodeId, addresses: [], now: Date.now() as UnixMillis };
  const former = connect(
    value(
      await issueNodeCertificate(cluster.authority, { ...names, personal: { owner, storeId } }),
    ),
  );

  const reply = await call(former, WorkerService.register, { ...REGISTRATION, nodeId: name });
  former.close();

  expect(reply.body).toContain(`${name} was removed from this cluster`);
});

test("it shares the memory and GPUs of a machine only if it proves that it is there", async () => {
  const admin = await cluster.client({ user: "ann", role: "admin" });
  const claimed = {
    "nl.machine-id": machineId({ labels: machineLabels(".") }),
    "nl.gpus/machine": gpuMachineKey(),
  };
  const recorded = async (proofs: NodeLabels): Promise<unknown> => {
    await call(worker, WorkerService.register, {
      ...REGISTRATION,
      labels: { ...claimed, ...proofs },
    });
    return value(await admin.listNodes()).nodes.find(({ id }) => id === NODE.nodeId)?.labels;
  };

  expect(await recorded({})).toEqual({});
  expect(await recorded(proofLabels({ memory: "guess", gpus: "guess" }))).toEqual({});
  expect(await recorded(proofLabels(machineProofs()))).toEqual(claimed);
});

test("its open calls are limited, so that other nodes can renew their leases", async () => {
  const usage = { memoryUsedBytes: 0, cpuUsedMillis: 0, lowDisk: false, leaseBoundIndex: 0 };
  const agent = { ...usage, version: "test", queued: [], waitMillis: 20_000 };

  const polls = Array.from({ length: 40 }, () =>
    call(worker, HostsService.holdTasks, { ...NODE, agent }),
  );

  expect((await Promise.race(polls)).code).toBe("overloaded");
});
