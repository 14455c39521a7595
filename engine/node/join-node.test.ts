import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { JoinRequest, JoinResponse } from "../../proto/gen/nl/v1/cluster.ts";
import { LoopbackLab, silentLogger, value } from "../../tests/contracts/loopback-lab.ts";
import { listenSecurely } from "../api/http/secure-listener.ts";
import { err, ok } from "../lib/result.ts";
import { type ErrorCode, nlError } from "../model/error-code.ts";
import type { NodeId, PeerId } from "../model/ids.ts";
import { caFingerprint } from "../security/tokens/join-token.ts";
import { initJoinedDirectory } from "../storage/data-directory.ts";
import { hardState, job, must, openLogIn } from "../storage/testing/scratch-log.ts";
import { bunClock, bunRandom } from "./bun-platform.ts";
import { type JoinPlan, joinNode, moveNode } from "./join-node.ts";
import { readNodeAddresses, writeNodeAddresses } from "./node-addresses.ts";

const planFor = (directory: string): JoinPlan => ({
  directory,
  token: `${"0".repeat(8)}.${"0".repeat(40)}.${"A".repeat(43)}`,
  members: ["127.0.0.1:1"],
  addresses: { rpcAddress: "127.0.0.1:2", httpAddress: "127.0.0.1:3" },
  name: "",
  learner: false,
  isWorker: false,
  version: "test",
  random: bunRandom(),
});

test("an unusable path is rejected before contacting the cluster", async () => {
  // A mount point, on every Linux: nothing can be renamed to it.
  const joined = await joinNode(planFor("/proc"));

  expect(joined).toMatchObject({
    ok: false,
    error: { message: expect.stringContaining("/proc is a mount point"), code: "refused" },
  });
});

test("partial files from an earlier try do not break the next one", async () => {
  const parent = mkdtempSync(join(tmpdir(), "nl-joined-"));
  writeFileSync(join(parent, ".n4.joining.json"), "");

  const joined = await joinNode(planFor(join(parent, "n4")));

  expect(joined).toMatchObject({ ok: false, error: { code: "unreachable" } });
  rmSync(parent, { recursive: true });
});

test("a node that no member has reached must announce a new address", async () => {
  const parent = mkdtempSync(join(tmpdir(), "nl-joined-"));
  const directory = join(parent, "n4");
  const self = { clusterId: "blue-1", nodeId: "n4" as NodeId, peerId: 4 as PeerId, storeId: "s" };
  const plan = planFor(directory);
  const elsewhere = { rpcAddress: "127.0.0.1:4", httpAddress: "127.0.0.1:5" };
  initJoinedDirectory({ directory, ...self });
  writeNodeAddresses(directory, plan.addresses);

  const same = await moveNode(directory, plan.addresses, null);
  const silent = await moveNode(directory, elsewhere, null);
  const unheard = await moveNode(directory, elsewhere, plan);

  expect(same).toMatchObject({ ok: true });
  expect(silent).toMatchObject({ error: { code: "refused" } });
  expect(unheard).toMatchObject({ error: { code: "unreachable" } });
  expect(readNodeAddresses(directory)).toEqual({ ok: true, value: plan.addresses });
  rmSync(parent, { recursive: true });
});

test("nor can one that has seen a term and is waiting for its first snapshot", async () => {
  const directory = join(mkdtempSync(join(tmpdir(), "nl-joined-")), "n4");
  const self = { clusterId: "blue-1", nodeId: "n4" as NodeId, peerId: 4 as PeerId, storeId: "s" };
  initJoinedDirectory({ directory, ...self });
  writeNodeAddresses(directory, planFor(directory).addresses);
  const log = openLogIn(directory);
  must(log.write([job({ hardState: hardState(3, 0, 0), fsync: true })]));
  must(log.close());

  const elsewhere = { rpcAddress: "127.0.0.1:4", httpAddress: "127.0.0.1:5" };
  const moved = await moveNode(directory, elsewhere, null);

  expect(moved).toMatchObject({ error: { code: "refused" } });
  rmSync(dirname(directory), { recursive: true });
});

test("a node given its current address writes nothing, because its disk may be full", async () => {
  const directory = mkdtempSync(join(tmpdir(), "nl-joined-"));
  const self = { clusterId: "blue-1", nodeId: "n4" as NodeId, peerId: 4 as PeerId, storeId: "s" };
  const { addresses } = planFor(directory);
  initJoinedDirectory({ directory, ...self });
  writeNodeAddresses(directory, addresses);
  // Makes the first write fail.
  mkdirSync(join(directory, "node.json.new"));

  const moved = await moveNode(directory, addresses, null);

  expect(moved).toMatchObject({ ok: true });
  rmSync(directory, { recursive: true });
});

test("after a lost response, a new token resumes the request of the old one", async () => {
  const parent = mkdtempSync(join(tmpdir(), "nl-joined-"));
  const member = await startMember(["indefinite", "forbidden", "server"]);
  const directory = join(parent, "n4");

  const lost = await joinNode(member.planWith("1", directory));
  const expired = await joinNode(member.planWith("1", directory));
  const joined = await joinNode(member.planWith("2", directory));

  expect([lost, expired]).toMatchObject([
    { error: { code: "indefinite" } },
    { error: { code: "forbidden" } },
  ]);
  expect(joined).toMatchObject({ ok: true, value: { nodeId: "n4" } });
  expect(member.requests.map(({ tokenId }) => tokenId[0])).toEqual(["1", "1", "2"]);
  expect(new Set(member.requests.map(({ storeId }) => storeId)).size).toBe(1);
  expect(readdirSync(parent)).toEqual(["n4"]);
  member.stop();
  rmSync(parent, { recursive: true });
});

test("a rejected token does not discard the request of another one", async () => {
  const parent = mkdtempSync(join(tmpdir(), "nl-joined-"));
  const member = await startMember(["indefinite", "forbidden", "server"]);
  const directory = join(parent, "n4");

  for (const token of ["1", "2", "3"]) await joinNode(member.planWith(token, directory));

  expect(new Set(member.requests.map(({ storeId }) => storeId)).size).toBe(1);
  expect(readdirSync(parent)).toEqual(["n4"]);
  member.stop();
  rmSync(parent, { recursive: true });
});

test("a member that has too many join requests is tried again", async () => {
  const parent = mkdtempSync(join(tmpdir(), "nl-joined-"));
  const member = await startMember(["overloaded", "server"]);

  const joined = await joinNode(member.planWith("1", join(parent, "n4")));

  expect(joined).toMatchObject({ ok: true });
  member.stop();
  rmSync(parent, { recursive: true });
});

test("after a worker token, a server token starts a new request", async () => {
  const parent = mkdtempSync(join(tmpdir(), "nl-joined-"));
  const member = await startMember(["worker", "server"]);

  const rejection = await joinNode(member.planWith("1", join(parent, "n4")));
  const joined = await joinNode(member.planWith("2", join(parent, "n4")));

  expect(rejection).toMatchObject({ error: { code: "refused" } });
  expect(joined).toMatchObject({ ok: true });
  expect(new Set(member.requests.map(({ storeId }) => storeId)).size).toBe(2);
  member.stop();
  rmSync(parent, { recursive: true });
});

/** A member with scripted responses. How a cluster handles the request is tested in `state`. */
async function startMember(answers: ("server" | "worker" | ErrorCode)[]) {
  const lab = new LoopbackLab();
  const authority = await lab.authority("blue");
  const requests: JoinRequest[] = [];
  const call = async (_path: string, _caller: unknown, request: Buffer) => {
    requests.push(JoinRequest.decode(request));
    const role = answers.shift() ?? "internal";
    if (role !== "server" && role !== "worker") return err(nlError(role, "not now"));
    const names = { nodeId: "n4", clusterId: "blue", clusterName: "blue" };
    return ok(JoinResponse.encode({ ...names, peerId: 4, role, servers: [] }).finish());
  };
  const listener = value(
    await listenSecurely(
      { host: "127.0.0.1", port: 0 },
      {
        nodeId: "n1" as NodeId,
        tls: await lab.node("blue", "n1" as NodeId),
        clock: bunClock(),
        logger: silentLogger,
        api: { call },
        authorities: () => Promise.resolve(ok([authority])),
        ownCertificate: null,
        issuers: () => [],
        loadApp: () => Promise.reject(new Error("nobody asks for a page")),
      },
    ),
  );
  const planWith = (tokenId: string, directory: string): JoinPlan => ({
    ...planFor(directory),
    members: ["127.0.0.1:1", `127.0.0.1:${listener.port}`],
    token: `${tokenId.repeat(8)}.${"0".repeat(40)}.${caFingerprint(authority.certificatePem)}`,
  });
  return { stop: () => listener.stop(), requests, planWith };
}
