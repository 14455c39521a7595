import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import type { World } from "../../cmd/cli/world.ts";
import { HostNode } from "../../cmd/cluster/add/host-node.ts";
import { signal } from "../../cmd/data-root/node-process.ts";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { isHostDirectory } from "../../engine/model/node/host-directories.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { isMissing } from "../support/requirements.ts";
import { writeBootTools } from "./harness/boot-tools.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { oldBuild, RELEASE_1_6 } from "./harness/old-build.ts";
import { isAlive } from "./harness/processes.ts";
import { program } from "./harness/program.ts";
import { runNl } from "./harness/run-nl.ts";
import { until } from "./harness/until.ts";

/** Workers on machines that have their own host name, machine id and boot id. */

type Machine = { readonly host: string; readonly id: string; readonly boot: string };
type Argv = readonly string[];

const HTTP_OFFSET = 10;
const EXIT_REJECTED = 78;
const COPY_WARNING = "a second copy of node";
const BOX: Machine = { host: "box", id: "1", boot: "first" };
const REBOOTED: Machine = { ...BOX, id: "3", boot: "second" };

const lab = new Lab();
afterAll(() => lab.close());

describe.skipIf(isMissing("root"))("a worker node", () => {
  let cluster: LocalCluster;
  let worker: Worker;

  beforeAll(async () => {
    const release = await oldBuild(lab, RELEASE_1_6);
    cluster = await startCluster("dev", release);
    worker = await Worker.join(cluster, "kept", on(BOX, release));
  });

  test("returns after a power cut under servers of 1.6.0", async () => {
    const newer = await Worker.join(cluster, "newer", on(BOX));

    await newer.restart(on({ ...BOX, boot: "second" }), () => newer.killTaskHosts());
  });

  test("keeps its job through an upgrade, new namespaces and a move of its directory", async () => {
    await cluster.kill("n1");
    const upgraded = await runNl(["up"], {
      program: program(),
      env: cluster.env,
      cwd: lab.directory,
    });
    expect(upgraded).toMatchObject({ code: 0 });
    const starts = lab.path("kept-starts");
    const script = `echo started >>${starts}; until test -e ${starts}.end; do sleep 0.1; done`;
    const jobId = (await cluster.nl(["submit", ...worker.job(script)])).stdout.trim();
    await until("the job starts", () => existsSync(starts));

    await worker.restart(on(BOX));
    await worker.restart([
      "unshare",
      "--pid",
      "--fork",
      "--kill-child",
      "--mount-proc",
      ...on(BOX),
    ]);
    writeFileSync(`${starts}.end`, "");
    expect(await cluster.nl(["wait", jobId])).toMatchObject({ code: 0 });
    await worker.restart(on(BOX), () => worker.moveTo(lab.path("moved")));

    expect(readFileSync(starts, "utf8")).toBe("started\n");
    expect(worker.log).not.toContain("another boot or directory");
    expect((await cluster.nl(["status"])).stderr).not.toContain(COPY_WARNING);
  });

  test("returns after a power cut", async () => {
    await worker.restart(on({ ...BOX, boot: "second" }), () => worker.killTaskHosts());

    expect(worker.log).toContain("another boot or directory");
    expect((await cluster.nl(["status"])).stderr).not.toContain(COPY_WARNING);
  });

  test("stays, while its copy stops until the user chooses that one", async () => {
    // With three servers, the copy's calls are relayed and repeated.
    const cluster = await LocalCluster.serving(lab, "three");
    const original = await Worker.join(cluster, "cloned", on(BOX));
    const copy = await original.copyTo(lab.path("clone"));
    const clone = on({ ...BOX, boot: "clone" });

    copy.start(clone);
    await original.runJob();
    expect(await copy.exited).toBe(EXIT_REJECTED);
    for (const address of cluster.addresses) {
      await until(`${address} reports the copy`, async () =>
        (await cluster.nl(["status", "--addr", address])).stderr.includes(`${COPY_WARNING} cloned`),
      );
    }

    // This is what nl cluster add and nl cluster remove ask the host.
    const host = new HostNode("nl", { dir: lab.path("clone") }, { world: { env: {} } as World });
    expect(() => host.find()).toThrow("is a copy of node cloned");

    await original.kill();
    copy.start(clone);
    expect(await copy.exited).toBe(EXIT_REJECTED);

    rmSync(/and delete (\S+)\)/.exec(copy.log)?.[1] ?? "");
    await copy.restart(clone, () => original.killTaskHosts());
  });

  test("stops a job with one machine when it learns that it was removed", async () => {
    const cluster = await startCluster("removal");
    const removed = await Worker.join(cluster, "removed", on(BOX), "--account", "root=nobody");
    const pidFile = lab.path("bound-pid");
    const spec = { here: lab.directory, machine: BOX.host, run: `echo $$ >${pidFile}; sleep 600` };
    writeFileSync(lab.path("bound.json"), JSON.stringify(spec));
    const jobId = (await cluster.nl(["submit", "-f", lab.path("bound.json")])).stdout.trim();
    const pid = await until("the job starts", () => Number(tryReadFile(pidFile)) || false);

    await removed.kill();
    removed.signalTaskHosts("SIGSTOP");
    expect(await cluster.nl(["cluster", "leave", "removed"])).toMatchObject({ code: 0 });
    expect((await cluster.nl(["inspect", jobId])).stdout).toContain("removed from the cluster");
    removed.signalTaskHosts("SIGCONT");
    removed.start(on(BOX));

    expect(await removed.exited).toBe(EXIT_REJECTED);
    await until("the task has stopped", () => !isAlive(pid));
  }, 180_000);
});

describe.skipIf(isMissing("root"))("a personal worker", () => {
  let cluster: LocalCluster;

  function asBea(machine: Machine, words: Argv, home = lab.path("bea")) {
    mkdirSync(home, { recursive: true });
    const env = {
      ...lab.env,
      HOME: home,
      NL_ADDR: cluster.addresses.join(),
      NL_CA: `${cluster.clientDirectory}/ca.pem`,
      PATH: `${lab.path("bin")}:${lab.env["PATH"]}`,
      NL_CERT: lab.path("certs", "client.pem"),
      NL_KEY: lab.path("certs", "client-key.pem"),
    };
    return runNl(words, { program: on(machine), env, cwd: home });
  }

  const workers = async () =>
    value(await cluster.client().listNodes()).nodes.flatMap(({ id, owner }) => (owner ? id : []));

  beforeAll(async () => {
    cluster = await startCluster("personal");
    writeBootTools(lab.path("bin"));
    await cluster.nl(["certs", "issue", "--user", "bea", "--role", "submitter", "--out", "certs"]);
    expect(await asBea(BOX, ["worker", "up", "--yes"])).toMatchObject({ code: 0 });
  });

  test.each([
    ["its own machine id", { ...BOX, id: "2", boot: "other" }],
    ["the same machine id", { ...BOX, boot: "other" }],
  ])("gets no job from another machine with its host name and %s", async (_, namesake) => {
    writeFileSync(lab.path("here.yaml"), "here: .\nrun: exit 0\n");
    writeFileSync(lab.path("named.yaml"), "here: .\nmachine: box\nrun: exit 0\n");

    const [flagged, filed, named] = await Promise.all([
      asBea(namesake, ["run", "--here", "--", "true"]),
      asBea(namesake, ["submit", "--wait", "-f", lab.path("here.yaml")]),
      asBea(namesake, ["submit", "--wait", "-f", lab.path("named.yaml")]),
    ]);

    const rejection = expect.stringContaining("another machine with the same host name");
    expect([flagged.stderr, filed.stderr, named.code]).toEqual([rejection, rejection, 0]);
  });

  test("is not taken over by its clone, which joins as a new worker", async () => {
    const [home, clone] = [lab.path("bea-clone"), { ...BOX, boot: "clone" }];
    await Bun.$`cp -a ${lab.path("bea")} ${home}`;

    const first = await asBea(clone, ["worker", "up", "--yes"], home);
    const namesake = await asBea(clone, ["worker", "up", "--yes"], home);
    await asBea(clone, ["worker", "down", "--remove"], home);
    const renamed = await asBea({ ...clone, host: "clone" }, ["worker", "up", "--yes"], home);

    expect(first.stderr).toContain("w1 is already running from another copy");
    expect(namesake.stderr).toContain("change this machine's host name");
    expect([first.code, namesake.code, renamed.code]).toEqual([4, 4, 0]);
    expect(await workers()).toEqual(["w1", "w2"]);
    await cluster.nl(["certs", "issue", "--user", "cy", "--role", "viewer", "--out", "cy"]);
    const env = { NL_CERT: lab.path("cy", "client.pem"), NL_KEY: lab.path("cy", "client-key.pem") };
    expect((await asBea(BOX, ["status"])).stderr).toContain(COPY_WARNING);
    expect((await cluster.nl(["status"], { env })).stderr).not.toContain(COPY_WARNING);
  });

  test("is found by its process, and then by its host name, after the machine id has changed", async () => {
    const before = await workers();

    const down = await asBea({ ...BOX, id: "3", host: "renamed" }, ["worker", "down"]);
    const crontab = readFileSync(lab.path("bea", "crontab"), "utf8");
    const elsewhere = await asBea({ host: "desk", id: "4", boot: "desk" }, ["worker", "down"]);
    const up = await asBea(REBOOTED, ["worker", "up"]);

    expect(down).toMatchObject({ code: 0, stderr: expect.stringContaining("stopped w1") });
    expect(crontab).not.toContain("agent");
    expect(elsewhere.stderr).toContain("contains no worker");
    expect(up).toMatchObject({ code: 0 });
    expect(await workers()).toEqual(before);
  });

  test("restarts with its owner's earlier certificate after she has become an administrator", async () => {
    await cluster.nl(["certs", "issue", "--user", "bea", "--role", "admin", "--out", "promoted"]);

    const up = await asBea(REBOOTED, ["worker", "up", "--timeout", "20s"]);

    expect(up).toMatchObject({ code: 0, stderr: expect.stringMatching(/ran no job.*admin role/) });
  });
});

async function startCluster(name: string, nl = program()): Promise<LocalCluster> {
  const cluster = await LocalCluster.allocate(lab, name, nl);
  expect(await cluster.up("--nodes", "1", "--driver", "plain")).toMatchObject({ code: 0 });
  return cluster;
}

/** The argv that runs nl on this machine. */
function on({ host, id, boot }: Machine, nl = program()): Argv {
  const etc = lab.path(`etc-${id}-${boot}`);
  if (!existsSync(etc)) {
    mkdirSync(etc);
    writeFileSync(`${etc}/machine-id`, `${id.padStart(32, "0")}\n`);
    writeFileSync(`${etc}/boot-id`, `${boot}\n`);
  }
  const script = `hostname ${host} && mount --bind ${etc}/boot-id /proc/sys/kernel/random/boot_id &&
    mount -t overlay overlay -o lowerdir=${etc}:/etc /etc && exec "$@"`;
  return ["unshare", "--mount", "--uts", "sh", "-c", script, "sh", ...nl];
}

class Worker {
  readonly #cluster: LocalCluster;
  readonly #name: string;
  #directory: string;
  #agent: Bun.Subprocess | null = null;
  readonly #logs: string[] = [];

  private constructor(cluster: LocalCluster, name: string, directory: string) {
    this.#cluster = cluster;
    this.#name = name;
    this.#directory = directory;
  }

  static async join(
    cluster: LocalCluster,
    name: string,
    nl: Argv,
    ...flags: Argv
  ): Promise<Worker> {
    const worker = new Worker(cluster, name, `${cluster.root}-${name}`);
    const request = { lifetimeMillis: 0, uses: 1, role: "worker" } as const;
    const { token } = value(await cluster.client().createJoinToken(request));
    const address = `${cluster.host}:${cluster.portBase + HTTP_OFFSET}`;
    const listen = `${cluster.host}:${cluster.portBase + 5}`;
    const joining = ["--join", token, "--addr", address, "--listen", listen, "--name", name];
    worker.start(nl, [...joining, ...flags]);
    await until(`${name} is listed`, async () =>
      value(await cluster.client().listNodes()).nodes.some(({ id, slots }) => id === name && slots),
    );
    await worker.runJob();
    return worker;
  }

  get exited(): Promise<number> | undefined {
    return this.#agent?.exited;
  }

  get log(): string {
    return this.#logs.map((path) => readFileSync(path, "utf8")).join("");
  }

  job(script: string): Argv {
    return [
      "--require",
      `node=${this.#name}`,
      "--driver",
      "plain",
      "--cpu",
      "0.1",
      "--",
      "sh",
      "-c",
      script,
    ];
  }

  async runJob(): Promise<void> {
    const { code, stderr } = await this.#cluster.nl(["submit", "--wait", ...this.job("true")]);
    expect(code, stderr + this.log).toBe(0);
  }

  start(nl: Argv, flags: Argv = []): void {
    const log = lab.path(`${crypto.randomUUID()}.log`);
    this.#logs.push(log);
    const settings = ["--roles", "worker", "--driver", "plain", "--slots", "2", "--web", "off"];
    const argv = [...nl, "agent", "--dir", this.#directory, ...settings, ...flags];
    this.#agent = Bun.spawn(argv, { env: lab.env, stdin: "ignore", stderr: Bun.file(log) });
  }

  async kill(): Promise<void> {
    this.#agent?.kill("SIGKILL");
    await this.exited;
  }

  /** Resolves once the new agent has run a job. */
  async restart(nl: Argv, meanwhile = (): void => {}): Promise<void> {
    await this.kill();
    meanwhile();
    this.start(nl);
    await this.runJob();
  }

  killTaskHosts(): void {
    this.signalTaskHosts("SIGKILL");
  }

  signalTaskHosts(name: NodeJS.Signals): void {
    const directory = this.#directory;
    for (const host of readdirSync(directory).filter(isHostDirectory)) {
      const { pid } = JSON.parse(readFileSync(`${directory}/${host}/task-host.pid`, "utf8"));
      signal(pid, name);
    }
  }

  moveTo(directory: string): void {
    renameSync(this.#directory, directory);
    this.#directory = directory;
  }

  async copyTo(directory: string): Promise<Worker> {
    await Bun.$`cp -a ${this.#directory} ${directory}`;
    return new Worker(this.#cluster, this.#name, directory);
  }
}
