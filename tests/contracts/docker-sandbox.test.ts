import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DockerDriver } from "../../engine/task-host/drivers/docker/docker-driver.ts";
import type { TaskLaunch } from "../../engine/task-host/drivers/task-driver.ts";
import { isMissing } from "../support/requirements.ts";
import { ALLOWED_BY_PROBE, buildCallProbe, CALL_PROBE_TITLE } from "./call-probe.ts";
import { DriverLab, type Ran } from "./driver-lab.ts";

const hostKey = `place-${process.pid}`;
const madeImages: string[] = [];

function docker(words: readonly string[], stdin: Buffer | null = null): Buffer {
  const ran = Bun.spawnSync(["docker", ...words], { stdin });
  if (ran.exitCode !== 0) throw new Error(`docker ${words[0]}: ${ran.stderr}`);
  return ran.stdout;
}

/** The local alpine substitute with a different image configuration. */
function makeImage(name: string, ...changes: readonly string[]): string {
  const tag = `nl-${hostKey}/${name}:1`;
  const flags = changes.flatMap((change) => ["--change", change]);
  docker(["import", ...flags, "-", tag], root);
  madeImages.push(tag);
  return tag;
}

let root: Buffer = Buffer.alloc(0);

describe.skipIf(isMissing("docker"))("the sandbox of a container", () => {
  const lab = new DriverLab((directory) => new DockerDriver({ hostKey, directory }));
  const shared = mkdtempSync(join(tmpdir(), "nl-place-"));
  beforeAll(async () => {
    const container = docker(["create", "alpine:latest", "true"]).toString().trim();
    root = docker(["export", container]);
    docker(["rm", container]);
    // The umask of a task host.
    const umask = process.umask(0o077);
    await lab.driver.probe();
    process.umask(umask);
  });
  afterAll(() => {
    lab.remove();
    rmSync(shared, { recursive: true });
    if (madeImages.length > 0) docker(["rmi", "--force", ...madeImages]);
  });

  test("a default image needs no shell to pass the probe, and keeps its entrypoint out of it", async () => {
    const defaultImage = makeImage("no-shell", "ENV PATH=/none", 'ENTRYPOINT ["/bin/false"]');
    const host = { hostKey, directory: lab.directory, settings: { defaultImage } };

    const probe = await new DockerDriver(host).probe();

    expect(probe).toMatchObject({ runsUnnamed: true, status: { detail: "" } });
  });

  /** Runs in a sandbox that the task host has prepared. */
  async function runIn(overrides: Partial<TaskLaunch>, command: readonly string[]): Promise<Ran> {
    const output = { stdout: [], stderr: [] };
    const launch = { ...lab.launch(command, overrides.spec, output), ...overrides };
    const spec = { ...launch.spec, command };
    const gate = { mayStart: () => true, signal: new AbortController().signal };
    const started = await lab.driver.start({ ...launch, spec }, gate);
    if (!started.ok) throw new Error(started.error.detail);
    return lab.end({ task: started.value, launch, output });
  }

  test("the image's WORKDIR, ENTRYPOINT, USER and HOME apply", async () => {
    const changes = [
      "WORKDIR /bin",
      'ENTRYPOINT ["./busybox", "env", "A=b"]',
      "USER 1234:5",
      "ENV HOME=/etc",
    ];
    const image = makeImage("words", ...changes);

    const { stdout } = await lab.run(["sh", "-c", "pwd; id -u; id -g; echo $A $HOME"], { image });

    expect(stdout).toBe("/bin\n1234\n5\nb /etc\n");
  });

  test("the spec's settings override the image's", async () => {
    const image = makeImage("replaced", "WORKDIR /bin", 'ENTRYPOINT ["false"]', "USER 1234:5");
    const words = { image, workdir: "/etc", user: "nobody" };

    const none = await lab.run(["sh", "-c", "pwd; id -un"], { ...words, entrypoint: [""] });
    const other = await lab.run(["pwd"], { ...words, entrypoint: ["sh", "-c"] });

    expect(none.stdout).toBe("/etc\nnobody\n");
    expect(other.stdout).toBe("/etc\n");
  });

  test("a uid that the image does not know is not in group 0", async () => {
    const { stdout } = await lab.run(["id", "-G"], { user: "4321" }, { uid: 4321, gid: 4321 });

    expect(stdout).toBe("4321\n");
  });

  test("/tmp is writable for any user, whatever its mode in the image", async () => {
    const tree = mkdtempSync(join(shared, "tree-"));
    const pack = "tar x && chmod 755 . tmp && tar c .";
    const { stdout: closed } = Bun.spawnSync(["sh", "-c", pack], { cwd: tree, stdin: root });
    const image = `nl-${hostKey}/closed:1`;
    docker(["import", "--change", "USER 1234:5", "-", image], closed);
    madeImages.push(image);
    const write = ["sh", "-c", "echo written >/tmp/x; cat /tmp/x"];

    const ran = [await lab.run(write, { image }), await lab.run(write, { image, user: "nobody" })];

    expect(ran.map(({ stdout }) => stdout)).toEqual(["written\n", "written\n"]);
  });

  test.skipIf(isMissing("gcc"))(CALL_PROBE_TITLE, async () => {
    const mounts = [{ source: buildCallProbe(shared), target: "/probe", readOnly: true }];

    expect((await lab.run(["/probe"], {}, { mounts })).stdout).toBe(ALLOWED_BY_PROBE);
  });

  test("no user name leads to root", async () => {
    const asRoot = makeImage("root", "USER root");
    docker(["create", "--name", hostKey, "alpine:latest", "true"]);
    writeFileSync(join(shared, "passwd"), "65534:x:0:0::/:/bin/sh\ntoor:x:0:0::/:/bin/sh\n");
    docker(["cp", join(shared, "passwd"), `${hostKey}:/etc/passwd`]);
    root = docker(["export", hostKey]);
    docker(["rm", hostKey]);
    const lying = makeImage("lying");

    writeFileSync(join(shared, "harmless"), "toor:x:7:7::/:/bin/sh\n");
    const mounts = [{ source: join(shared, "harmless"), target: "/etc/passwd", readOnly: true }];

    const masked = await lab
      .run(["id", "-u"], { image: lying, user: "toor" }, { mounts })
      .catch(String);
    const plain = await lab.run(["id", "-u"], { image: asRoot });
    const rejected = [
      { image: asRoot, user: "root" },
      { image: asRoot, user: "00:1" },
      { image: lying, user: "toor" },
      { image: lying },
    ].map((spec) => lab.run(["id", "-u"], spec).then(String, String));

    expect(masked).toContain("is root, which");
    expect(plain.stdout).toBe("65534\n");
    for (const answer of await Promise.all(rejected)) expect(answer).toContain("is root, which");
  });

  test("has localhost, an executable /tmp, /dev/shm and the mounted directories", async () => {
    const readable = { source: shared, target: "/data/in", readOnly: true };
    const own = mkdtempSync(join(shared, "own-"));
    const writable = { source: own, target: "/tmp/out", readOnly: false };
    writeFileSync(join(shared, "file"), "of the host\n");
    const script = [
      "grep -c localhost /etc/hosts; cat /data/in/file; touch /data/in/new 2>/dev/null || echo kept",
      "cp /bin/busybox /tmp/out/; /tmp/out/busybox echo runs; cp /bin/busybox /tmp/; /tmp/busybox echo runs",
      "df -k /tmp /dev/shm | awk 'NR>1 {print $2}'",
    ];

    const uid = process.getuid?.() === 0 ? 4321 : (process.getuid?.() ?? 0);
    Bun.spawnSync(["chown", `${uid}`, own]);
    Bun.spawnSync(["chmod", "755", shared]);

    const { stdout } = await runIn({ uid, gid: uid, mounts: [readable, writable] }, [
      "sh",
      "-c",
      script.join("\n"),
    ]);

    expect(stdout).toBe("2\nof the host\nkept\nruns\nruns\n65536\n65536\n");
  });

  test("a requested /tmp size is added to the memory limit", async () => {
    const resources = { cpuMillis: 1000, memoryBytes: 32 * 1024 * 1024, pids: 32 };
    const script = "head -c 90000000 /dev/zero >/tmp/file && ls -l /tmp/file | awk '{print $5}'";

    const { stdout } = await lab.run(["sh", "-c", script], {
      resources,
      tmpBytes: 100 * 1024 * 1024,
    });

    expect(stdout).toBe("90000000\n");
  });

  test("the smallest CPU and process limits still let a program run", async () => {
    const resources = { cpuMillis: 1, memoryBytes: 32 * 1024 * 1024, pids: 1 };

    expect((await lab.run(["echo", "ran"], { resources })).stdout).toBe("ran\n");
  });

  test("input arrives complete, and a task that ignores it is not blocked", async () => {
    let given = 0;
    async function* chunks(count: number) {
      for (given = 0; given < count; given += 1) yield Buffer.alloc(65_536, "x");
    }

    const whole = await runIn({ stdin: chunks(500) }, ["wc", "-c"]);
    const unread = await runIn({ stdin: chunks(100_000) }, ["echo", "done"]);

    expect(whole.stdout).toBe(`${500 * 65_536}\n`);
    expect(unread).toMatchObject({ stdout: "done\n", exit: { exitCode: 0 } });
    expect(given).toBeLessThan(1000);
  });

  test("a task that fails some time after it hit the limit of processes reports that", async () => {
    const resources = { cpuMillis: 1000, memoryBytes: 64 * 1024 * 1024, pids: 20 };
    // The rejection falls between the start and a later poll. Some kernels send no event for it.
    const script = "(sleep 0.5; while :; do sleep 9 & done) >/dev/null 2>&1; sleep 2; exit 1";

    const { exit } = await lab.run(["sh", "-c", script], { resources });

    expect(exit).toMatchObject({ exitCode: 1, hasHitPids: true });
  });

  test("a bridge reaches the host by its address, and the host network by loopback", async () => {
    const answer = {
      open: (socket: { end: (text: string) => void }) => socket.end("hello"),
      data: () => {},
    };
    const addressOutput = Bun.spawnSync(["ip", "-4", "-o", "address", "show", "docker0"]).stdout;
    const gateway = /inet ([\d.]+)/.exec(addressOutput.toString())?.[1] ?? "";
    const onBridge = Bun.listen({ hostname: gateway, port: 0, socket: answer });
    const onLoopback = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: answer });
    const call = (host: string, port: number) => `nc -w 2 ${host} ${port} </dev/null || echo none`;
    const both = `${call(gateway, onBridge.port)}; echo; ${call("127.0.0.1", onLoopback.port)}`;

    const bridge = await lab.run(["sh", "-c", both], { network: "bridge" });
    const host = await lab.run(["sh", "-c", both], { network: "host" });

    for (const listener of [onBridge, onLoopback]) listener.stop(true);
    expect(bridge.stdout).toBe("hello\nnone\n");
    expect(host.stdout).toBe("hello\nhello");
  });
});
