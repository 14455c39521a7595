import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Member } from "../../engine/client/client.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { HUB_ADDRESS, isIsolated, Network, runIsolated } from "./harness/network.ts";
import { program } from "./harness/program.ts";
import { until } from "./harness/until.ts";

/** What the commands for members do with a standby. The simulator checks the choice of voters. */

const HTTP_OFFSET = 10;

const lab = new Lab();
let cluster: LocalCluster;
let client: GrpcClient;
let network: Network;

afterAll(() => lab.close());

if (isIsolated) describe("a server on a second machine", secondMachine);
else {
  test.skipIf(isMissing("root", "ip"))("standbys work across network namespaces", async () => {
    const { code, output } = await runIsolated(lab, import.meta.path);

    expect(code, output).toBe(0);
  });
}

function secondMachine(): void {
  beforeAll(async () => {
    network = await Network.create(lab);
    cluster = await LocalCluster.allocate(lab, "dev");
    await succeed("up", "--nodes=1", `--port-base=${cluster.portBase}`, `--listen=${HUB_ADDRESS}`);
    client = cluster.client([`${HUB_ADDRESS}:${cluster.portBase}`]);
  });

  test("is a standby, which the quorum does not count while it is down", async () => {
    const agent = await joinStandby("down");
    const table = await succeed("cluster", "members");
    const { role } = (await members()).find(({ nodeId }) => nodeId === "down") ?? {};

    agent.kill("SIGKILL");
    await until("it is missed", async () => (await members()).some(({ active }) => !active));
    const status = await cluster.nl(["status"]);
    const transfer = await cluster.nl(["transfer-leader", "--to", "down"]);

    expect(table).toMatch(/^down +2 +standby /m);
    expect(role).toBe("learner");
    expect(status.stdout + status.stderr).not.toContain("needed");
    expect(transfer.stderr).toContain("node down is a standby that does not respond");
  });

  test.each([
    ["promoted", ["cluster", "promote", "promoted"], "voter"],
    ["named", ["transfer-leader", "named"], "leader"],
    ["unnamed", ["transfer-leader"], "leader"],
  ])("gets a vote on request, with a warning: %s", async (name, words, expected) => {
    await joinStandby(name);

    const output = await succeed(...words);
    const { role } = (await members()).find(({ nodeId }) => nodeId === name) ?? {};
    await succeed("cluster", "leave", name);

    expect(output).toContain(`loses its quorum if the machine of ${name} is lost`);
    expect(role).toBe(expected);
  });

  test("replaces the last voter", async () => {
    const rejected = await cluster.nl(["cluster", "leave", "n1"]);
    await joinStandby("heir");

    await succeed("cluster", "leave", "n1");

    expect(rejected.stderr).toContain("it is the last voter");
    expect(await succeed("cluster", "members")).toMatch(/^heir +\d+ +leader /m);
  });
}

async function joinStandby(name: string): Promise<Bun.Subprocess> {
  const { namespace, address } = await network.addMachine();
  const token = (await cluster.nl(["cluster", "join", "--quiet"])).stdout.trim();
  const flags = [
    ...["--dir", lab.path(name), "--name", name, "--roles", "server"],
    ...["--listen", `${address}:7171`, "--join", token],
    ...["--addr", `${HUB_ADDRESS}:${cluster.portBase + HTTP_OFFSET}`],
  ];
  const agent = Bun.spawn(namespace.command(...program("agent", ...flags)), {
    env: lab.env,
    stdio: ["ignore", "ignore", Bun.file(lab.path(`${name}.log`))],
  });
  // The store id is listed once the server has registered.
  await until(`${name} is a standby`, async () =>
    (await members()).some((one) => one.nodeId === name && one.standby && one.storeId !== ""),
  );
  return agent;
}

function members(): Promise<readonly Member[]> {
  return until("the leader lists the members", async () => {
    const listed = await client.listMembers();
    return listed.ok && listed.value.members;
  });
}

async function succeed(...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await cluster.nl(words);
  expect(code, stderr).toBe(0);
  return stdout + stderr;
}
