import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { Client, credentials, Metadata, type ServiceError } from "@grpc/grpc-js";
import { ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { Failure, JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { JobSpec } from "../../../proto/gen/nl/v1/spec.ts";
import { WatchService } from "../../../proto/gen/nl/v1/watch.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import {
  issueClientCertificate,
  issueNodeCertificate,
  type KeyedCertificate,
} from "../../security/certificates/certificates.ts";
import { LiveCluster, newJobId, value } from "../testing/live-cluster.ts";

const now = Date.now() as UnixMillis;
const clients: Client[] = [];
let cluster: LiveCluster;
let user: Client;
let node: Client;
let worker: Client;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const { authority } = cluster;
  const ofNode = async (nodeId: string) =>
    value(await issueNodeCertificate(authority, { nodeId: nodeId as NodeId, addresses: [], now }));
  user = open(
    value(await issueClientCertificate(authority, { user: "alice", role: "admin", now })),
  );
  node = open(await ofNode("n1"));
  worker = open(await ofNode("w1"));
});
afterAll(async () => {
  for (const client of clients) client.close();
  await cluster.stop();
});

function open(leaf: KeyedCertificate): Client {
  const [address = ""] = cluster.addresses;
  const pem = (text: string): Buffer => Buffer.from(text);
  const client = new Client(
    address,
    credentials.createSsl(
      pem(cluster.authority.certificatePem),
      pem(leaf.keyPem),
      pem(leaf.certificatePem),
    ),
    { "grpc.ssl_target_name_override": "nl-cluster", "grpc.use_local_subchannel_pool": 1 },
  );
  clients.push(client);
  return client;
}

const asIs = (bytes: Buffer): Buffer => bytes;

/** The error code that a call ends with, or empty if it succeeded. */
function call(client: Client, path: string, request: Uint8Array): Promise<string> {
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, asIs, asIs, Buffer.from(request), (failure) => {
      resolve(failure === null ? "" : codeOf(failure));
    });
  });
}

function codeOf(failure: ServiceError): string {
  const [trailer] = failure.metadata.get("nl-failure-bin");
  return Buffer.isBuffer(trailer) ? Failure.decode(trailer).code : `bare ${failure.code}`;
}

const forward = (principal: string, method: string): Buffer =>
  ForwardService.call.requestSerialize({
    principal,
    method,
    request: Buffer.alloc(0),
    deadlineMillis: 1_000,
    shown: "",
    shownUntil: 0,
    shownEndsWith: "",
    shownMaxRole: "",
  });

const beat = (nodeId: string): Buffer =>
  WorkerService.heartbeat.requestSerialize({
    nodeId,
    attemptIds: [],
    running: 0,
    memoryUsedBytes: 0,
    cpuUsedMillis: 0,
    stateIndex: 0,
    stateHash: "",
    leaseBoundIndex: 0,
    version: "",
  });

describe("the gRPC boundary", () => {
  test("rejects a malformed message with a reason", async () => {
    const garbage = Buffer.from([0xff, 0xff, 0xff, 0xff]);

    expect(await call(user, JobsService.submitJob.path, garbage)).toBe("invalid_argument");
    expect(await call(user, JobsService.getJob.path, garbage)).toBe("invalid_argument");
  });

  test("checks each method's size limit before decoding", async () => {
    const large = Buffer.alloc(300 * 1024);

    expect(await call(user, JobsService.submitJob.path, large)).toBe("too_large");
    expect(await call(user, JobsService.submitJobs.path, large)).not.toBe("too_large");
  });

  test("truncates an error message that would break a shared connection", async () => {
    const submit = (driver: string): Promise<string> => {
      const spec = JobSpec.fromPartial({ command: ["true"], driver });
      const request = JobsService.submitJob.requestSerialize({ jobId: newJobId(), spec });
      return call(user, JobsService.submitJob.path, request);
    };

    expect(await submit("x".repeat(100_000))).toBe("invalid_spec");
    expect(await submit("\u{1F600}".repeat(25_000))).toBe("invalid_spec");
    expect(await submit(`x${"\u{1F600}".repeat(25_000)}`)).toBe("invalid_spec");
  });

  test("denies node methods to users and user methods to nodes", async () => {
    const submit = forward("user/root:admin", JobsService.submitJob.path);

    expect(await call(user, ForwardService.call.path, submit)).toBe("forbidden");
    expect(await call(user, WorkerService.heartbeat.path, beat("n1"))).toBe("forbidden");
    expect(await call(node, JobsService.submitJob.path, Buffer.alloc(0))).toBe("forbidden");
  });

  test("accepts forwarded calls only from servers, not from workers", async () => {
    const list = forward("user/root:admin", JobsService.listJobs.path);

    expect(await call(worker, ForwardService.call.path, list)).toBe("forbidden");
    expect(await call(node, ForwardService.call.path, list)).toBe("");
  });

  test("authorizes a forwarded call again, and rejects one without a principal", async () => {
    const asViewer = forward("user/vera:viewer", JobsService.submitJob.path);
    const nameless = forward("somebody", JobsService.listJobs.path);

    expect(await call(node, ForwardService.call.path, asViewer)).toBe("forbidden");
    expect(await call(node, ForwardService.call.path, nameless)).toBe("invalid_argument");
  });

  test("lets a node act only for itself", async () => {
    expect(await call(node, WorkerService.heartbeat.path, beat("n2"))).toBe("forbidden");
    expect(await call(node, WorkerService.heartbeat.path, beat("n1"))).toBe("");
  });

  test("prevents a worker from registering as a server, which could impersonate users", async () => {
    const asServer = WorkerService.register.requestSerialize({
      nodeId: "w1",
      peerId: 77,
      storeId: "store-w1",
      roles: ["server", "worker"],
      rpcAddress: "127.0.0.1:1",
      httpAddress: "",
      cpuMillis: 1,
      memoryBytes: 1,
      slots: 1,
      drivers: [],
      labels: {},
      featureLevel: 1,
      version: "test",
    });

    expect(await call(worker, WorkerService.register.path, asServer)).toBe("forbidden");
  });

  test("rejects a stream with a malformed first message", async () => {
    const stream = user.makeServerStreamRequest(
      WatchService.watch.path,
      asIs,
      asIs,
      Buffer.alloc(5_000),
      new Metadata(),
    );
    const ended = new Promise<string>((resolve) => {
      stream.on("error", (failure: ServiceError) => resolve(codeOf(failure)));
    });
    stream.resume();

    expect(await ended).toBe("too_large");
  });

  test("rejects a number that would crash the node when it is encoded again", async () => {
    const stream = user.makeBidiStreamRequest(JobsService.submitStream.path, asIs, asIs);
    const ended = new Promise<string>((resolve) => {
      stream.on("error", (failure: ServiceError) => resolve(codeOf(failure)));
    });
    stream.resume();

    stream.write(Buffer.from("08ffffffffffffffffff01", "hex"));

    expect(await ended).toBe("invalid_argument");
  });

  test("distinguishes not found from forbidden", async () => {
    const request = JobsService.getJob.requestSerialize({ jobId: newJobId(), stale: false });

    expect(await call(user, JobsService.getJob.path, request)).toBe("not_found");
    expect(await call(user, "/nl.v1.Jobs/DeleteAll", request)).toMatch(/^bare/);
  });
});
