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

const directory = mkdtempSync(join(tmpdir(), "nl-apply-"));
let cluster: LiveCluster;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  const user = { user: "bob", role: "submitter", now: Date.now() as UnixMillis } as const;
  const client = value(await issueClientCertificate(cluster.authority, user));
  const identity = { ...client, caPem: cluster.authority.certificatePem };
  value(await saveIdentity(join(directory, "client"), "client", identity));
  await cluster.leader();
}, 60_000);

afterAll(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

test("a rejected schedule is not reported as created, and those before it are", async () => {
  const file = join(directory, "schedules.json");
  const plain = { every: "24h", run: "true" };
  const schedules = { first: plain, second: { ...plain, upload: "0".repeat(64) }, third: plain };
  writeFileSync(file, JSON.stringify({ schedules }));
  const printed: string[] = [];
  const world = {
    out: (text: string) => printed.push(text),
    err: () => {},
    env: {},
    interrupted: new AbortController().signal,
  } as unknown as World;
  const connectionFlags = ["-a", cluster.addresses.join(), "--data", directory];
  const found = await dispatch(tree, [...connectionFlags, "apply", "-f", file]);
  if (found.kind !== "run") throw new Error("apply is a command");

  const failure = await found.command.start(found.invocation, world).catch(String);

  expect(failure).toContain("you have not uploaded");
  expect(printed.join("").match(/created.*(first|second|third)/g)).toEqual([
    expect.stringContaining("first"),
  ]);
}, 60_000);
