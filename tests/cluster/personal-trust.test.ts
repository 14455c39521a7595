import { afterAll, beforeAll, expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { value } from "../../engine/api/testing/live-cluster.ts";
import {
  certificateDirectory,
  pathsIn,
} from "../../engine/security/certificates/certificate-files.ts";
import { type JoiningAgent, startJoining } from "./harness/joining-agent.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** Three servers that run no jobs, a personal worker and an ordinary worker. */

const HTTP_OFFSET = 10;
const PERSONAL_OFFSET = 5;

const lab = new Lab();
let cluster: LocalCluster;
let personal: JoiningAgent;

beforeAll(async () => {
  cluster = await LocalCluster.serving(lab, "dev");
  personal = await addWorker("w1", PERSONAL_OFFSET);
  await addWorker("w2", PERSONAL_OFFSET + 1);
});

afterAll(() => lab.close());

async function addWorker(id: string, offset: number): Promise<JoiningAgent> {
  const { host, portBase } = cluster;
  const request = { lifetimeMillis: 0, uses: 1, role: "worker", personal: id === "w1" } as const;
  const token = await until("the cluster accepts such workers", async () => {
    const made = await cluster.client().createJoinToken(request);
    return made.ok && made.value.token;
  });
  const agent = startJoining(lab, lab.path(id), [
    ...["--roles", "worker", "--join", token, "--addr", `${host}:${portBase + HTTP_OFFSET}`],
    ...["--listen", `${host}:${portBase + offset}`, "--driver", "process"],
  ]);
  await until(`${id} is ready`, async () => (await statusOf(id)) === "ready");
  return agent;
}

const statusOf = async (nodeId: string): Promise<string | undefined> =>
  value(await cluster.client().listNodes()).nodes.find(({ id }) => id === nodeId)?.status;

test("it opens no port, and exchanges files with another worker through a server", async () => {
  const here = lab.path("project");
  mkdirSync(here);
  const jobs = {
    first: { here, run: 'echo one > "$NL_OUTPUTS/a"', outputs: "required" },
    second: { after: ["first"], run: "cat first/a first/a > b", artifacts: ["b"] },
    third: { after: ["second"], here, run: 'cat "$NL_INPUTS/second/b" > c' },
  };
  writeFileSync(lab.path("flow.json"), JSON.stringify({ name: "relay", jobs }));

  const ran = await cluster.nl(["flow", "run", lab.path("flow.json"), "--wait"]);

  expect(ran).toMatchObject({ code: 0 });
  expect(readFileSync(`${here}/c`, "utf8")).toBe("one\none\n");
  const address = { hostname: cluster.host, port: cluster.portBase + PERSONAL_OFFSET };
  await expect(Bun.connect({ ...address, socket: { data: () => {} } })).rejects.toThrow();
});

test("it gets the environment of --here, and stores none of it", async () => {
  const env = { PLANTED: "marker-of-the-environment" };
  const words = ["map", "--here", "--", "sh", "-c", "printf %s $PLANTED | wc -c", ":::", "a", "b"];

  const ran = await cluster.nl(words, { env });

  expect(ran).toMatchObject({ code: 0, stdout: "25\n25\n" });
  expect(Bun.spawnSync(["grep", "-rlF", env.PLANTED, lab.directory]).stdout.toString()).toBe("");
});

test("a renewed certificate has the same names", async () => {
  const path = pathsIn(certificateDirectory(lab.path("w1")), "node").certificate;
  const before = new X509Certificate(readFileSync(path));

  value(await cluster.client().renewNode("w1"));

  const after = new X509Certificate(readFileSync(path));
  expect(after.serialNumber).not.toBe(before.serialNumber);
  expect([after.subjectAltName, after.keyUsage]).toEqual([before.subjectAltName, before.keyUsage]);
});

test("while it is offline, its jobs name it, and the cluster is healthy and rotates its CA", async () => {
  process.kill(personal.pid, "SIGTERM");
  await until("it is offline", async () => (await statusOf("w1")) === "offline");
  const id = (await cluster.nl(["submit", "--here", "--", "true"])).stdout.trim();

  const status = await cluster.nl(["status"]);

  expect(status).toMatchObject({ code: 0, stdout: expect.stringMatching(/personal +1 offline/) });
  expect(status.stderr).not.toContain("w1");
  expect((await cluster.nl(["node", "ls"])).stdout).toMatch(/OWNER\n.*w1 +offline .* tunnel /s);
  expect((await cluster.nl(["explain", id])).stdout).toMatch(/which is offline.*nl worker up/s);
  expect(await cluster.nl(["certs", "rotate", "--authority"])).toMatchObject({ code: 0 });
});
