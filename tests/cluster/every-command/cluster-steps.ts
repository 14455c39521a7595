import { expect } from "bun:test";
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { orFail } from "../../../cmd/cli/nl-failure.ts";
import { agentPid } from "../../../cmd/data-root/node-process.ts";
import { processDriver } from "../../support/requirements.ts";
import { writeBootTools } from "../harness/boot-tools.ts";
import { until } from "../harness/until.ts";
import type { Runner } from "./runner.ts";
import { INSTALLED_BINARY, scriptedHost } from "./scripted-host.ts";

export async function inspectCluster(r: Runner): Promise<void> {
  await r.nl("node ls", /^n2 /m);
  await r.nl("cluster status", /^term +[1-9]/m);
  await r.nl("cluster members", /^n3 /m);
  await r.nl("cluster log --start 1 --limit 50", "register n2");
  await r.nl("node logs n2 -n 1000", "serving node=n2");
  await r.nl("config reload n1", /^n1 +- +-$/m);
  const withoutDocker = { env: { DOCKER_HOST: `unix://${r.lab.path("no-docker.sock")}` } };
  await r.nl("doctor", /^. jobs +run /m, withoutDocker);
  await r.untilApplied();
  await r.nl("audit tail -n 1000", /submit/);
  await r.nl("audit verify", /applied\.jsonl: [1-9]\d* lines verified/);
  await r.nl("cluster upgrade --dry-run", /local +n1 +unchanged/);
}

export async function operateNodes(r: Runner): Promise<void> {
  const eligibility = async () =>
    orFail(await r.client.listNodes()).nodes.find(({ id }) => id === "n3")?.eligibility;
  await r.change("drain n3", eligibility, "drained");
  await r.change("undrain n3", eligibility, "ready");

  const status = async () => orFail(await r.client.getStatus());
  const pause = async () => (await status()).pause ?? "none";
  await r.change("cluster pause --message migration", pause, "migration");
  await r.change("cluster resume", pause, "none");
  const log = async () => orFail(await r.client.listLog({ startIndex: 0, limit: 100 })).entries;
  await r.change("cluster confirm-budget", log, "confirm the memory budget");

  const { term } = await status();
  await r.change("transfer-leader", async () => (await status()).term > term, "true");
}

export async function restartNodes(r: Runner): Promise<void> {
  const isServing = (id: string) => r.cluster.client([r.cluster.addressOf(id)]).listNodes();
  await r.nl("node kill n2", "n2");
  expect(r.cluster.isUp("n2")).toBe(false);
  await r.nl("node start n2", "n2");
  const started = r.cluster.agentPid("n2");
  await r.nl("cluster restart n2", "restarted");
  expect(r.cluster.agentPid("n2")).not.toBe(started);
  await r.nl("node stop n2", "stopped n2");
  expect(r.cluster.isUp("n2")).toBe(false);
  await r.start("node run n2", async () => (await isServing("n2")).ok);
}

export async function joinServer(r: Runner): Promise<void> {
  const { portBase } = r.cluster;
  const [, token] = /--join (\S+)/.exec(await r.nl("cluster join", "--join")) ?? [];
  const joining = `--join ${token} --addr 127.0.0.1:${portBase + 10} --name n4 --learner`;
  await r.start(
    `agent --dir n4 --roles server --listen 127.0.0.1:${portBase + 3} ${joining}`,
    async () => (await roleOf(r, "n4")) === "learner",
  );
  await r.change("cluster promote n4", () => roleOf(r, "n4"), /voter|leader/);
  await r.change("cluster leave --yes n4", async () => (await roleOf(r, "n4")) ?? "none", "none");
}

export async function addHost(r: Runner): Promise<void> {
  const ssh = scriptedHost({
    binary: r.binary,
    directory: r.lab.path("box"),
    listen: `127.0.0.1:${r.cluster.portBase + 4}`,
    driver: processDriver(),
  });
  mkdirSync(r.lab.path("ssh"));
  writeFileSync(r.lab.path("ssh/ssh"), ssh, { mode: 0o755 });
  const env = { PATH: `${r.lab.path("ssh")}:${r.lab.env["PATH"]}` };

  const add = `cluster add -q --binary ${INSTALLED_BINARY} box.invalid`;
  const id = await r.nl(add, /w\d ran job/, { env });
  await r.nl("cluster remove --yes box.invalid", `stopped ${id}`, { env });
  await until(`${id} has left`, async () => (await roleOf(r, id)) === undefined);
}

export async function usePersonalWorker(r: Runner): Promise<void> {
  writeBootTools(r.lab.path("boot-tools"));
  const env = { PATH: `${r.lab.path("boot-tools")}:${r.lab.env["PATH"]}` };

  await r.nl("worker up --yes --dir personal", "ran a test job as", { env });
  await r.nl("worker down --remove --dir personal", /has left the cluster.*stopped w/s, { env });
}

export async function stopAndRestore(r: Runner): Promise<void> {
  // A restore suspends only the schedules of other users.
  await r.nl("certs issue --user bea --role submitter --out bea", "bea");
  await r.untilApplied();
  await r.nl(
    "schedule add saved --every 1000h --cert bea/client.pem --key bea/client-key.pem --driver auto -- true",
    "saved",
  );
  await r.nl("snapshot save state.snap --no-secrets", "state.snap");
  await r.nl("snapshot inspect state.snap", /^sha256 +\w{64} \(verified\)/m);
  await r.nl("down", "stopped");
  expect(r.cluster.processes()).toEqual([]);

  const ports = `--port-base ${r.cluster.portBase + 5}`;
  const restored = { env: { NL_DATA_DIR: r.lab.path("restored") } };
  await r.nl(`snapshot restore state.snap --dir restored --nodes 1 ${ports}`, "restored");
  await r.start(
    "agent --dir restored/n1 --roles server",
    async () => agentPid(r.lab.path("restored"), "n1") !== null,
  );
  await r.nl("snapshot resume restored/resume.json", "resumed 1 schedule", restored);

  for (const id of ["n2", "n3"]) renameSync(join(r.cluster.root, id), r.lab.path(`lost-${id}`));
  await r.nl("cluster recover --yes --dir dev/n1", "n1 is now the only voter");
  await r.nl("cluster repair --dir dev/n1", /log\.sqlite +whole/);
}

async function roleOf(r: Runner, id: string): Promise<string | undefined> {
  const { members } = orFail(await r.client.listMembers());
  return members.find(({ nodeId }) => nodeId === id)?.role;
}
