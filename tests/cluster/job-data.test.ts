import { afterAll, beforeAll, expect, test } from "bun:test";
import { closeSync, mkdirSync, openSync, writeFileSync, writeSync } from "node:fs";
import { value } from "../../engine/api/testing/live-cluster.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import type { NodeId, UnixMillis } from "../../engine/model/ids.ts";
import {
  certificateDirectory,
  loadNodeIdentity,
} from "../../engine/security/certificates/certificate-files.ts";
import { storedPacks } from "../../engine/storage/testing/stored-packs.ts";
import { AnyServer } from "../../engine/transport/grpc/any-server.ts";
import { channelOf } from "../../engine/transport/grpc/node-channels.ts";
import { BlobsService, ReadBlobsRequest } from "../../proto/gen/nl/v1/blobs.ts";
import { processDriver } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { HUB_ADDRESS, isIsolated, type Machine, Network } from "./harness/network.ts";
import { program } from "./harness/program.ts";
import { until } from "./harness/until.ts";

/**
 * Three server-only nodes and two worker nodes. The tests run in order, and remove nodes.
 * In the release tier, `nat.test.ts` repeats them with each worker behind its own NAT.
 */

const HTTP_OFFSET = 10;
const WORKER_OFFSET = 5;
/** Above the servers' limit for second copies. */
const LARGE_BYTES = 70_000_000;

type Joining = {
  readonly token: string;
  readonly port: number;
  readonly machine: Machine | undefined;
};

const lab = new Lab();
let cluster: LocalCluster;
let client: GrpcClient;
const workers = new Map<string, Bun.Subprocess>();

beforeAll(async () => {
  const network = isIsolated ? await Network.create(lab) : null;
  cluster = await LocalCluster.serving(
    lab,
    "dev",
    isIsolated ? HUB_ADDRESS : undefined,
    "--copy-limit",
    "64Mi",
  );
  client = cluster.client();
  const request = { lifetimeMillis: 0, uses: 2, role: "worker" } as const;
  const token = await until("a join token is issued", async () => {
    const made = await client.createJoinToken(request);
    return made.ok && made.value.token;
  });
  for (const [at, name] of ["w1", "w2"].entries()) {
    const machine = await network?.addMachineBehindNat();
    const port = cluster.portBase + WORKER_OFFSET + at;
    workers.set(name, startWorker(name, { token, port, machine }));
  }
  await until("both workers have registered", async () => {
    const listed = await client.listNodes();
    return listed.ok && listed.value.nodes.filter(({ drivers }) => drivers.length > 0).length === 2;
  });
});

afterAll(() => lab.close());

let build = "";

test("a step gets its inputs from another worker, with links, modes and times", async () => {
  const make = `mkdir -p out/empty; head -c ${LARGE_BYTES} /dev/zero >out/v1; ln -s v1 out/current
    chmod 640 out/v1; touch -d @1000000000 out/v1; echo built`;
  build = await submit("w1", ["--name", "build", "--artifact", "out"], make);
  const check = "cd build/out; ls -d empty; readlink current; stat -c '%a %Y %s' v1";

  const ran = await cluster.nl(["run", ...on("w2"), "--after", build, "--", "sh", "-c", check]);

  expect(ran).toMatchObject({ code: 0, stdout: `empty\nv1\n640 1000000000 ${LARGE_BYTES}\n` });
  await until(
    "the output has a second copy",
    async () => (await holders(build, "output")).length === 2,
  );
  expect(await holders(build, "files")).toEqual(["w1"]);
});

test("an input with the name of an uploaded directory fails the step once, with the cause", async () => {
  mkdirSync(lab.path("src/small"), { recursive: true });
  writeFileSync(lab.path("src/small/sample"), "stale");
  const small = await submit("w1", ["--name", "small", "--artifact", "f"], "echo new >f");

  const id = await submit("w2", ["--after", small, "--upload", lab.path("src")], "cat small/f");
  await cluster.nl(["wait", id]);

  const got = await client.getJob(id);
  expect(got).toMatchObject({
    value: { job: { reason: "not-started", attempts: [{ number: 1 }] } },
  });
  expect(got.ok && got.value.job?.detail).toContain('cannot unpack "small": the upload');
  // The leader orders a third copy if the second server is slow to report its own.
  expect((await holders(id, "upload")).length).toBeGreaterThanOrEqual(2);
});

test("with merge_inputs, an input shares its directory with the upload", async () => {
  const after = await submit("w1", ["--name", "small", "--artifact", "f"], "echo new >f");
  const run = 'cd "$NL_INPUTS/small"; test -e f; test -e sample';
  const stdin = JSON.stringify({ after, upload: lab.path("src"), merge_inputs: true, run });

  const ran = await cluster.nl(["submit", "--wait", ...on("w2"), "-f", "-"], { stdin });

  expect(ran).toMatchObject({ code: 0 });
});

test("a worker cannot read data by its hash or attempt, from a server or from another worker", async () => {
  const ids = blobsOn("w1");
  const ranges = ids.map((id) => ({ id, offset: 0, length: 100 }));
  const own = await submit("w2", [], "until false; do sleep 1; done");
  await until("it runs", async () => (await cluster.nl(["ps"])).stdout.includes("running"));
  const requests = [
    { ranges, attemptId: `${build}.1`, mayRelay: true },
    { recentOutputs: [`${build}.1`], attemptId: `${own}.1` },
  ].map((fields) => ReadBlobsRequest.fromPartial(fields));
  const w1 = { nodeId: "w1", address: `127.0.0.1:${cluster.portBase + WORKER_OFFSET}` };
  const n1 = { nodeId: "n1", address: cluster.addressOf("n1") };

  for (const target of isIsolated ? [n1] : [w1, n1]) {
    for (const request of requests) {
      const read = await callAs("w2", target, BlobsService.readBlobs.requestSerialize(request));

      expect(read).toMatchObject({ ok: false, error: { code: "forbidden" } });
    }
  }
  await cluster.nl(["cancel", own]);
  expect(ids).not.toEqual([]);
});

test("a damaged copy on a worker is replaced after a server has read it", async () => {
  // An almost empty store would give the output a file of its own.
  const filler = await submit("w2", [], "head -c 300000 /dev/zero");
  await until("w2 has stored it", async () => (await holders(filler, "output")).length > 0);
  const id = await submit("w2", [], "echo precious");
  await until("it has two copies", async () => (await holders(id, "output")).length === 2);
  const [, server = ""] = await holders(id, "output");
  const onWorker = () => storedPacks(lab.path("w2")).find(({ data }) => data.includes(id));
  const { path, position } = onWorker() ?? expect.unreachable();
  const file = openSync(path, "r+");
  writeSync(file, "damage", position);
  closeSync(file);

  const logs = await cluster.nl([
    "logs",
    id,
    "--addr",
    cluster.addressOf(server === "n1" ? "n2" : "n1"),
  ]);

  expect(logs.stdout).toBe("precious\n");
  await until("two servers have it", async () =>
    /^n\d,n\d$/.test(`${await holders(id, "output")}`),
  );
  expect(path).toEndWith(".bundle");
  await until("the damaged copy is deleted", async () => onWorker() === undefined);
});

test("a drained worker can be deleted: its data is copied first, whatever its size", async () => {
  const drained = await cluster.nl(["drain", "w1"]);
  workers.get("w1")?.kill("SIGKILL");

  const logs = await cluster.nl(["logs", build]);
  const copied = await cluster.nl(["cp", `${build}:out/v1`, lab.path("v1")]);

  expect(drained.code).toBe(0);
  expect(logs.stdout).toBe("built\n");
  expect([copied.code, Bun.file(lab.path("v1")).size]).toEqual([0, LARGE_BYTES]);
});

test("removing jobs deletes their data on every node, workers included", async () => {
  const nodes = ["w2", "dev/n1", "dev/n2", "dev/n3"];
  expect(blobsOn("w2")).not.toEqual([]);

  expect((await cluster.nl(["rm", "--all", "--yes"])).code).toBe(0);

  await until("no node has a blob", async () => nodes.flatMap(blobsOn).length === 0);
});

const on = (node: string): readonly string[] => ["--require", `node=${node}`];

async function submit(node: string, flags: readonly string[], script: string): Promise<string> {
  const submitted = await cluster.nl(["submit", ...on(node), ...flags, "--", "sh", "-c", script]);
  expect(submitted.code).toBe(0);
  return submitted.stdout.trim();
}

async function holders(id: string, content: string): Promise<readonly string[]> {
  const got = await client.getJob(id);
  const locations = (got.ok && got.value.job?.data?.locations) || [];
  return locations.find((one) => one.content === content)?.holders ?? [];
}

const blobsOn = (node: string): readonly string[] =>
  storedPacks(lab.path(node)).map(({ id }) => id);

/** Calls `ReadBlobs` with the certificate of a worker node. */
async function callAs(
  worker: string,
  target: { nodeId: string; address: string },
  request: Buffer,
) {
  const tls = value(
    await loadNodeIdentity(certificateDirectory(lab.path(worker)), Date.now() as UnixMillis),
  );
  const servers = () => [{ ...target, nodeId: target.nodeId as NodeId }];
  const caller = new AnyServer({ credentials: channelOf(tls), servers, callMillis: 30_000 });
  return caller.call(BlobsService.readBlobs.path, request).finally(() => caller.close());
}

function startWorker(name: string, { token, port, machine }: Joining): Bun.Subprocess {
  const member = `${cluster.host}:${cluster.portBase + HTTP_OFFSET}`;
  const listen = `${machine?.address ?? cluster.host}:${port}`;
  const joining = ["--roles", "worker", "--join", token, "--addr", member];
  const own = ["--name", name, "--dir", lab.path(name), "--listen", listen];
  const command = program("agent", ...joining, ...own, "--driver", processDriver());
  return Bun.spawn(machine?.namespace.command(...command) ?? [...command], {
    env: lab.env,
    stdout: "ignore",
    stderr: "ignore",
  });
}
