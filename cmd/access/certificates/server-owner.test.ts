import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LiveCluster, value } from "../../../engine/api/testing/live-cluster.ts";
import type { Client } from "../../../engine/client/client.ts";
import { assert } from "../../../engine/lib/assert.ts";
import { splitAddress } from "../../../engine/lib/network/host-of.ts";
import type { NodeId, UnixMillis } from "../../../engine/model/ids.ts";
import { rememberServers } from "../../../engine/node/known-servers.ts";
import { nodeAddressesText } from "../../../engine/node/node-addresses.ts";
import {
  issueClientCertificate,
  issueNodeCertificate,
} from "../../../engine/security/certificates/certificates.ts";
import { dispatch } from "../../cli/dispatch.ts";
import { NlFailure, nlFailure } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";
import { writeProcessFile } from "../../data-root/process-file.ts";
import { tree } from "../../tree.ts";
import { withCredentialsOrServerKey } from "./server-owner.ts";

/** The contents of files, by their path in the data directory. Null leaves a file out. */
type Files = Readonly<Record<string, string | null>>;

/** A running server that has joined a cluster, with these differences. */
type Machine = {
  readonly words?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly files?: Files;
  readonly isStopped?: true;
  readonly isWorker?: true;
};

const directory = mkdtempSync(join(tmpdir(), "nl-owner-"));
const cluster = await LiveCluster.start(1);
const [address = ""] = cluster.addresses;
const { authority } = cluster;
const now = Date.now() as UnixMillis;
const node = value(
  await issueNodeCertificate(authority, { nodeId: "n1" as NodeId, addresses: [], now }),
);
const viewer = value(await issueClientCertificate(authority, { user: "bea", role: "viewer", now }));

beforeAll(() => cluster.leader());
afterAll(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const SERVER: Files = {
  "n1/node.json": nodeAddressesText({ rpcAddress: address, httpAddress: address }),
  "n1/certs/ca.pem": authority.certificatePem,
  "n1/certs/ca-key.pem": authority.keyPem,
  "n1/certs/node.pem": node.certificatePem,
  "n1/certs/node-key.pem": node.keyPem,
};
const { port } = splitAddress(address);
const NL_UP: Files = {
  "cluster.json": JSON.stringify({
    format: 1,
    name: "dev",
    clusterId: authority.clusterId,
    nodes: [{ id: "n1", rpcPort: port, httpPort: port }],
  }),
};
const VIEWER: Files = {
  "client/ca.pem": authority.certificatePem,
  "client/client.pem": viewer.certificatePem,
  "client/client-key.pem": viewer.keyPem,
};
const EXPIRED_LOGIN: Files = {
  "../data.login/login.json": JSON.stringify({
    format: 1,
    at: "prod",
    addresses: [address],
    expiresAt: 0,
  }),
};
const DIR = ["--dir", "SERVER"];

async function identify(client: Client): Promise<string> {
  const { user, role } = value(await client.whoAmI());
  return `${user} (${role})`;
}

/** What `work` returns on that machine, or the error with its hint. */
async function outcomeOn(machine: Machine, work = identify): Promise<string> {
  const root = join(mkdtempSync(join(directory, "home-")), "data");
  const server = join(root, "n1");
  for (const [name, text] of Object.entries({ ...SERVER, ...machine.files })) {
    mkdirSync(join(root, name, ".."), { recursive: true });
    if (text !== null) writeFileSync(join(root, name), text);
  }
  if (!machine.isStopped) writeProcessFile(join(server, "agent.json"), process.pid);
  if (machine.isWorker) rememberServers(server, []);
  const words = (machine.words ?? []).map((word) => (word === "SERVER" ? server : word));
  const found = await dispatch(tree, ["certs", "issue", ...words]);
  assert(found.kind === "run", "the words are a command");
  // With NL_DATA_DIR, nl does not search the rest of the machine for nodes.
  const env = { ...machine.env, NL_DATA_DIR: root };
  const world = { env, now: () => Date.now(), err: () => {} } as unknown as World;
  return await withCredentialsOrServerKey({ args: found.args, world }, work).catch((cause) =>
    cause instanceof NlFailure ? `${cause.error.message}; ${cause.error.hint}` : `${cause}`,
  );
}

test.each<[string, Machine]>([
  ["the user has no credentials", {}],
  ["the certificate of nl up is lost", { files: NL_UP }],
  ["--dir names the server", { words: DIR, files: { ...NL_UP, ...VIEWER } }],
])("the CA key makes its owner an administrator if %s", async (_, machine) => {
  expect(await outcomeOn(machine)).toBe("nl-server-owner (admin)");
});

test.each<[string, Machine, string]>([
  ["the user has a certificate", { files: { ...NL_UP, ...VIEWER } }, "bea (viewer)"],
  ["--addr selects a cluster", { words: ["--addr", address] }, "ca.pem not found"],
  ["--cert selects a certificate", { words: ["--cert", "a.pem"] }, "no cluster is selected"],
  ["NL_CERT selects a certificate", { env: { NL_CERT: "a.pem" } }, "no cluster is selected"],
  ["a server lacks a login", { env: { NL_CERT: "a.pem" } }, "nl certs issue --user NAME"],
  ["the user's login has expired", { files: EXPIRED_LOGIN }, "the login to prod expired"],
  ["the cluster's file is damaged", { files: { "cluster.json": "{" } }, "cluster.json"],
  [
    "the user's certificate cannot be read",
    { files: { ...NL_UP, "client/ca.pem/a": "" } },
    "EISDIR",
  ],
  ["the server has stopped", { isStopped: true }, "run this on another server"],
  ["the cluster of nl up has stopped", { isStopped: true, files: NL_UP }, "nl up"],
  [
    "--dir names a stopped server of nl up",
    { words: DIR, isStopped: true, files: NL_UP },
    "run this on another server",
  ],
  ["the node is a worker node", { isWorker: true }, "no cluster is selected"],
  ["--dir names a worker node", { words: DIR, isWorker: true }, "a worker node has no CA key"],
  ["it cannot be read", { files: { "n1/certs/ca-key.pem": null } }, "ca-key.pem: unreadable"],
  [
    "the node's certificate is damaged",
    { files: { "n1/certs/node.pem": "" } },
    "node.pem: malformed",
  ],
])("the CA key is not used if %s", async (_, machine, expected) => {
  expect(await outcomeOn(machine)).toContain(expected);
});

test.each([
  ["the lack of a leader", nlFailure("no_leader", "no leader", "wait"), "nl cluster recover"],
  ["no other failure", nlFailure("refused", "too many", "wait"), "too many; wait"],
  ["no bug", new Error("a bug"), "Error: a bug"],
])("with the CA key, %s gets the hint to recover the cluster", async (_, cause, expected) => {
  expect(await outcomeOn({}, () => Promise.reject(cause))).toEndWith(expected);
});
