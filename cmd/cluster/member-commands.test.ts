import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LiveCluster, value } from "../../engine/api/testing/live-cluster.ts";
import type { UnixMillis } from "../../engine/model/ids.ts";
import { saveIdentity } from "../../engine/security/certificates/certificate-files.ts";
import { issueClientCertificate } from "../../engine/security/certificates/certificates.ts";
import { caFingerprint, parseJoinToken } from "../../engine/security/tokens/join-token.ts";
import { dispatch } from "../cli/dispatch.ts";
import type { World } from "../cli/world.ts";
import { tree } from "../tree.ts";

/** Tests the membership commands against complete nodes that run in this process. */

const directory = mkdtempSync(join(tmpdir(), "nl-members-"));
let cluster: LiveCluster;

beforeAll(async () => {
  cluster = await LiveCluster.start(3);
  const now = Date.now() as UnixMillis;
  const user = { user: "alice", role: "admin", now } as const;
  const client = value(await issueClientCertificate(cluster.authority, user));
  const identity = { ...client, caPem: cluster.authority.certificatePem };
  value(await saveIdentity(join(directory, "client"), "client", identity));
  await cluster.leader();
});

afterAll(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

async function parsed(words: readonly string[]) {
  const found = await dispatch(tree, words);
  if (found.kind !== "run") throw new Error(`not a command: ${words.join(" ")}`);
  return found;
}

async function nl(...words: readonly string[]) {
  const printed = { stdout: "", stderr: "" };
  const world = {
    out: (text: string) => {
      printed.stdout += text;
    },
    err: (text: string) => {
      printed.stderr += text;
    },
    env: {},
    now: Date.now,
    outIsTerminal: false,
    errIsTerminal: false,
    interrupted: new AbortController().signal,
  } as unknown as World;
  const connectionFlags = ["-a", cluster.addresses.join(), "--data", directory];
  const { command, args } = await parsed([...connectionFlags, ...words]);
  return { code: await command.start(args, world), ...printed };
}

describe("nl cluster", () => {
  test("join prints a command that a new machine can run unchanged", async () => {
    const { code, stdout } = await nl("cluster", "join");
    const [program, ...words] = stdout.trim().split(" ");
    const { args } = await parsed(words);

    expect([code, program, words[0]]).toEqual([0, "nl", "agent"]);
    expect(parseJoinToken(String("join" in args && args.join))).toMatchObject({
      caFingerprint: caFingerprint(cluster.authority.certificatePem),
    });
    const { members } = value(await (await cluster.client()).listMembers());
    const addresses = members.map(({ httpAddress }) => httpAddress);
    expect(args.addr?.split(",").sort()).toEqual(addresses.sort());
  });

  test("members lists roles and the number of tolerated failures", async () => {
    const leader = await cluster.leader();

    const { code, stdout, stderr } = await nl("cluster", "members");

    expect(code).toBe(0);
    expect(stdout.match(/^n\d +\d +(leader|voter)/gm)).toHaveLength(3);
    expect(stdout).toMatch(new RegExp(`^${leader.id} +\\d +leader`, "m"));
    expect(stderr).toBe("3 voters on one machine: 1 may fail\n");
  });

  test("leave waits for the removal and reports the fault tolerance", async () => {
    const { id } = await cluster.follower();

    const { code, stderr } = await nl("cluster", "leave", id, "--timeout", "15s");
    const after = await nl("cluster", "members");

    expect(stderr).toContain(`${id} has left the cluster`);
    expect(stderr).toContain("2 voters on one machine: none may fail: add one");
    expect(code).toBe(0);
    expect(after.stdout).not.toMatch(new RegExp(`^${id} `, "m"));
    expect(after.stderr).toContain(`${id} (peer `);
  });
});
