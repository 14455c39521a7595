import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LiveCluster, specOf, value } from "../../engine/api/testing/live-cluster.ts";
import { scheduleOf } from "../../engine/api/testing/user-objects.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { err } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import type { NodeId, UnixMillis } from "../../engine/model/ids.ts";
import {
  certificateDirectory,
  pathsIn,
} from "../../engine/security/certificates/certificate-files.ts";
import { issueNodeCertificate } from "../../engine/security/certificates/certificates.ts";
import { until } from "../../tests/cluster/harness/until.ts";
import type { World } from "../cli/world.ts";
import { inheritSettings } from "./add/inherit-settings.ts";
import { reportLosses } from "./report-losses.ts";

/** The losses and the inherited settings, as a running server reports them. */

const PASSWORD = "correct horse";

let cluster: LiveCluster;
let admin: GrpcClient;
let scratch: string;

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "nl-losses-"));
  const passwordFile = join(scratch, "password");
  writeFileSync(passwordFile, PASSWORD);
  const server = { host: "localhost", port: 1, tls: "starttls", helo: null } as const;
  const mail = {
    ...server,
    login: { user: "nl", passwordFile },
    from: "nl@localhost",
    domains: [],
  };
  const given = { "notify-smtp-password-file": passwordFile };
  const notifications = { hosts: [], command: null, mail };
  cluster = await LiveCluster.start(1, { node: { given, notifications } });
  admin = await cluster.client();
  await cluster.leader(admin);
});
afterAll(async () => {
  await cluster.stop();
  rmSync(scratch, { recursive: true });
});

async function reportFor(client: Pick<GrpcClient, "getLosses">): Promise<string> {
  const lines: string[] = [];
  const world: Partial<World> = { env: {}, err: (text) => void lines.push(`${text}`) };
  await reportLosses(client, world as World);
  return lines.join("");
}

test("only those who may read a schedule's output see why it cannot run", async () => {
  await until(
    "the node has registered",
    async () => value(await admin.listNodes()).nodes[0]?.slots === 4,
  );
  const owner = await cluster.client({ user: "ann", role: "submitter" });
  const other = await cluster.client({ user: "bob", role: "submitter" });
  const before = await reportFor(owner);

  value(
    await owner.putSchedule(scheduleOf("load", { ...specOf("true"), require: ["vault"] }), false),
  );

  expect(before).toBe("");
  expect(await reportFor(owner)).toContain("load cannot run now: n1 lacks the label vault");
  expect(await reportFor(other)).toBe("! schedule load cannot run now; see nl help machines\n");
});

test("the schedules of a disabled user cannot run, although a node suits them", async () => {
  const owner = await cluster.client({ user: "eve", role: "submitter" });
  value(await owner.putSchedule(scheduleOf("left", specOf("true")), false));

  value(await admin.setUser({ name: "eve", role: "", disabled: true }));

  expect(await reportFor(admin)).toMatch(/left cannot run now: .*eve is disabled.*--take-over/);
});

test("nothing is promised if the losses cannot be read", async () => {
  const getLosses = async () => err(nlError("no_leader", "there is no leader"));

  expect(await reportFor({ getLosses })).toBe("");
});

test("a server fetches the mail password, and an administrator cannot", async () => {
  const nodeId = "n1" as NodeId;
  const directory = cluster.directoryOf(nodeId);
  const request = { nodeId, addresses: [], now: Date.now() as UnixMillis };
  const leaf = value(await issueNodeCertificate(cluster.authority, request));
  const paths = pathsIn(certificateDirectory(directory), "node");
  writeFileSync(paths.certificate, leaf.certificatePem);
  writeFileSync(paths.key, leaf.keyPem, { mode: 0o600 });

  await inheritSettings(
    { address: cluster.addresses[0] ?? "" },
    { directory, flags: {}, check: async () => {} },
  );

  expect(readFileSync(join(directory, "inherited-smtp-password"), "utf8")).toBe(PASSWORD);
  expect(await admin.readSettings()).toMatchObject({ error: { code: "forbidden" } });
});
