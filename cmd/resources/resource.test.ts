import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LiveCluster, value } from "../../engine/api/testing/live-cluster.ts";
import type { UnixMillis } from "../../engine/model/ids.ts";
import { saveIdentity } from "../../engine/security/certificates/certificate-files.ts";
import { issueClientCertificate } from "../../engine/security/certificates/certificates.ts";
import { dispatch } from "../cli/dispatch.ts";
import type { World } from "../cli/world.ts";
import { tree } from "../tree.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-resource-"));
let cluster: LiveCluster;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  const user = { user: "olga", role: "operator", now: Date.now() as UnixMillis } as const;
  const client = value(await issueClientCertificate(cluster.authority, user));
  const identity = { ...client, caPem: cluster.authority.certificatePem };
  value(await saveIdentity(join(directory, "client"), "client", identity));
  await cluster.leader();
});

afterAll(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

/** Returns the standard output, with single spaces between columns. */
async function nl(...words: readonly string[]): Promise<string> {
  const printed: string[] = [];
  const world = {
    out: (text: string) => printed.push(text),
    err: () => {},
    env: {},
    interrupted: new AbortController().signal,
  } as unknown as World;
  const found = await dispatch(tree, ["-a", `${cluster.addresses}`, "--data", directory, ...words]);
  if (found.kind !== "run") throw new Error(`${words} is not a command`);
  await found.command.start(found.args, world);
  return printed.join("").replace(/ +/g, " ");
}

function writeResourceFile(resources: object): string {
  const file = join(directory, "resources.json");
  writeFileSync(file, JSON.stringify({ resources }));
  return file;
}

test("apply replaces the amounts that a command has set, and prunes", async () => {
  await nl("apply", writeResourceFile({ db: 3, licence: 1 }), "--project", "p");
  await nl("resource", "set", "licence=1", "--node", "*");

  const file = writeResourceFile({ licence: { cluster: 4 } });
  const applied = await nl("apply", file, "--project", "p", "--prune");

  expect(applied).toMatch(/changed resource licence cluster, nodes\.\*\nremoved resource db/);
  expect(JSON.parse(await nl("resource", "ls", "-o", "json"))).toMatchObject([
    { name: "licence", node: "", amount: 4, used: 0 },
  ]);
});

test("a file that names an unknown node changes nothing", async () => {
  const file = writeResourceFile({ first: 1, second: { nodes: { n9: 1 } } });

  await expect(nl("apply", file)).rejects.toThrow("the cluster has no node n9");
  expect(await nl("resource", "ls")).not.toContain("first");
});
