import { afterAll, beforeAll, expect, test } from "bun:test";
import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { makeArtifactDirectories } from "../../engine/task-host/artifacts/artifact-directories.ts";
import { collectArtifacts } from "../../engine/task-host/artifacts/collect-artifacts.ts";
import { readArtifacts } from "../../engine/task-host/artifacts/read-artifacts.ts";
import { runsTier } from "../support/tier.ts";
import type { DriverLab } from "./driver-lab.ts";

/** As root, a chosen ID makes the driver search all system files of the machine. */
const CHOOSES_IDS = runsTier("ci") || process.getuid?.() !== 0;

const sh = (script: string): readonly string[] => ["sh", "-c", script];

/** The command options of a job mean the same in every driver. */
export function honorsTheCommand(lab: DriverLab, isConfined = false): void {
  test("puts the entrypoint before the command, and ignores an empty one", async () => {
    const named = await lab.run(["b"], { entrypoint: ["echo", "a"] });
    const none = await lab.run(["echo", "b"], { entrypoint: [""] });

    expect([named.stdout, none.stdout]).toEqual(["a b\n", "b\n"]);
  });

  test("starts in the workdir, creating it where the job may write", async () => {
    const ownDirectories = isConfined ? ["/tmp"] : [];
    const workdir = `/tmp/nl-workdir-${process.pid}/deep`;

    const script = sh("pwd; rmdir $PWD $(dirname $PWD)");
    const { stdout } = await lab.run(script, { workdir }, { ownDirectories });

    expect(stdout).toBe(`${workdir}\n`);
  });

  test("input larger than any buffer arrives complete, and then ends", async () => {
    const chunk = new Uint8Array(1_000_000).fill(65);
    async function* input() {
      for (let count = 0; count < 5; count++) yield chunk;
    }

    const { stdout } = await lab.run(sh("cat | wc -c; cat /dev/stdin"), {}, { stdin: input() });

    expect(stdout.trim()).toBe("5000000");
  });

  test("input that was not passed on cannot be read, and other input is empty", async () => {
    const script = sh("cat; echo $?; echo a | cat");

    const [lacking, empty] = [await lab.run(script, { lacksInput: true }), await lab.run(script)];

    expect([lacking.stdout, empty.stdout]).toEqual(["1\na\n", "0\na\n"]);
  });

  test("a task that does not read its input still finishes", async () => {
    let isFinished = false;
    async function* input() {
      try {
        for (;;) yield new Uint8Array(1_000_000);
      } finally {
        isFinished = true;
      }
    }

    const { exit } = await lab.run(["true"], {}, { stdin: input() });

    expect(exit.exitCode).toBe(0);
    while (!isFinished) await Bun.sleep(1);
  });

  test("the default input is empty", async () => {
    expect((await lab.run(sh("cat; echo end"))).stdout).toBe("end\n");
  });
}

/** What a program expects of any machine that it runs on. */
export function providesEnvironment(lab: DriverLab): void {
  let directory = "";
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), "nl-place-"));
    chmodSync(directory, 0o755);
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  test("localhost and the user have a name", async () => {
    const { stdout } = await lab.run(sh('cat /etc/hosts; id -un; ls -d "$HOME"'));

    expect(stdout).toMatch(/^127\.0\.0\.1\s+localhost/m);
    expect(stdout).toMatch(/^::1\s+localhost/m);
    expect(stdout).toEndWith("\nnobody\n/tmp\n");
  });

  if (CHOOSES_IDS) {
    test("a job with a shared mount does not get the ID of an account of the node", async () => {
      const allowedIds = { uids: [], gids: [65_534], account: undefined };
      const hasRealIds = process.getuid?.() === 0 || lab.driver.name === "docker";

      const outcome = await lab
        .run(["id", "-u"], { user: "1:65534" }, { uid: 1, allowedIds })
        .then(({ stdout }) => stdout, String);

      expect(outcome).toContain(hasRealIds ? "nl agent --allow uid=1" : "1\n");
    });
  }

  test("a program can raise its limit of open files", async () => {
    const { stdout } = await lab.run(sh("ulimit -n; ulimit -Sn 2000; ulimit -n"));

    expect(stdout).toBe("1024\n2000\n");
  });

  test("runs programs from /tmp, which has the requested size", async () => {
    const tool = "printf '#!/bin/sh\\necho ran\\n' >/tmp/tool; chmod +x /tmp/tool; /tmp/tool";
    const size = "df -k /tmp | tail -1 | awk '{print $2}'";
    const fill = "head -c 90000000 /dev/zero >/tmp/a && wc -c </tmp/a";
    const resources = { cpuMillis: 1000, memoryBytes: 32 * 1024 * 1024, pids: 32 };

    const { stdout } = await lab.run(sh(`${tool}; ${size}; ${fill}`), {
      resources,
      tmpBytes: 100 * 1024 * 1024,
    });

    expect(stdout).toBe("ran\n102400\n90000000\n");
  });

  test("has shared memory of the requested size, in addition to its memory", async () => {
    const resources = { cpuMillis: 1000, memoryBytes: 32 * 1024 * 1024, pids: 32 };
    const fill = sh("head -c 90000000 /dev/zero >/dev/shm/a && wc -c </dev/shm/a");

    const { stdout } = await lab.run(fill, { resources, shmBytes: 100 * 1024 * 1024 });

    expect(stdout).toBe("90000000\n");
  });

  test("has shared memory", async () => {
    expect((await lab.run(sh("echo x >/dev/shm/x && cat /dev/shm/x"))).stdout).toBe("x\n");
  });

  test("finds directories and files where they were mounted, to read or to write", async () => {
    const [shared, file] = [join(directory, "shared"), join(directory, "file")];
    mkdirSync(shared);
    chmodSync(shared, 0o777);
    writeFileSync(file, "content\n");
    chmodSync(file, 0o644);
    const mounts = [
      { source: shared, target: "/data/deep", readOnly: false },
      { source: shared, target: "/fixed", readOnly: true },
      { source: file, target: "/run/secrets/a b", readOnly: true },
    ];
    const write = "echo new >/data/deep/x; echo no >/fixed/y 2>/dev/null || echo refused";

    const { stdout } = await lab.run(
      sh(`${write}; cat '/run/secrets/a b' /fixed/x`),
      {},
      { mounts },
    );

    expect(stdout).toBe("refused\ncontent\nnew\n");
    expect(readFileSync(join(shared, "x"), "utf8")).toBe("new\n");
  });
}

/** Artifacts in the job's directory and in /tmp are collected with every driver. */
export function givesArtifacts(lab: DriverLab): void {
  test("collects the job's artifacts, but never the target of a link", async () => {
    const artifacts = ["out/*", "/tmp/report"];
    const started = lab.launch(sh(LEAVE), { artifacts, workdir: "/work" });
    const { directory, spec } = started;
    const mounts = makeArtifactDirectories(spec, directory);
    const target = join(directory, "output");
    mkdirSync(target);

    const { stderr } = await lab.run(sh(LEAVE), { artifacts, workdir: "/work" }, { mounts });
    const { note: output } = await collectArtifacts(spec, { directory, target });

    const found = await Array.fromAsync(readArtifacts(target, { path: "", list: false }));
    expect({ stderr, output }).toEqual({ stderr: "", output: "" });
    expect(found.map(({ path, data }) => [path, Buffer.from(data).toString()])).toEqual([
      ["/tmp/report", "r\n"],
      ["out/a", "a\n"],
      ["out/link", ""],
    ]);
    expect(found.at(-1)).toMatchObject({ kind: "link", target: "/etc/passwd" });
  });
}

const LEAVE =
  "umask 077; mkdir out; echo a >out/a; ln -s /etc/passwd out/link; echo r >/tmp/report";

/** What Docker leaves to the image, or does in its own way. */
export function namesEverything(lab: DriverLab): void {
  if (CHOOSES_IDS) {
    test("the job's hostname resolves, and every user has a name", async () => {
      const ids = { uid: 4321, gid: 4322 };

      const { stdout } = await lab.run(
        sh("id -u; id -g; id -un; grep -cw `uname -n` /etc/hosts"),
        {},
        ids,
      );

      expect(stdout).toBe("4321\n4322\njob\n1\n");
    });

    test.if(process.getuid?.() === 0)(
      "a job does not start if its ids did not take effect",
      async () => {
        // To the kernel this id means "leave unchanged".
        for (const ids of [{ uid: 2 ** 32 - 1 }, { gid: 2 ** 32 - 1 }]) {
          const ran = await lab.run(["id"], {}, ids).catch(String);

          expect(ran).toContain("not-started");
        }
      },
    );
  }

  test("has the node's processors and the listed parts of its /etc, and no others", async () => {
    const paths = ["/sys/devices/system/cpu/online", "/etc/os-release", "/etc/shells"];
    const read = sh(`cat ${paths.join(" ")}; ls /sys/class /sys/firmware`);

    const usual = await lab.run(read);
    const extended = await lab.run(read, {}, { etcPaths: ["/etc/shells", "/etc/not-installed"] });

    const contents = paths.map((path) => readFileSync(path, "latin1"));
    expect(usual.stdout).toBe(contents.slice(0, 2).join(""));
    expect(extended.stdout).toBe(contents.join(""));
  });

  test("a job's own file in /etc replaces the node's file or directory", async () => {
    const source = join(lab.directory, "own");
    writeFileSync(source, "own\n");
    chmodSync(source, 0o644);
    const targets = ["/etc/os-release", "/etc/localtime", "/etc/apt/own.conf"];
    const mounts = targets.map((target) => ({ source, target, readOnly: true }));

    const { stdout } = await lab.run(["cat", ...targets], {}, { mounts, etcPaths: ["/etc/apt"] });

    expect(stdout).toBe("own\nown\nown\n");
  });

  test("can read its CPU limit if it has one, but never its memory limit", async () => {
    const resources = { cpuMillis: 1500, memoryBytes: 64 * 1024 * 1024, pids: 32 };
    const files = "cpu.max cpu/cpu.cfs_quota_us memory.max memory/memory.limit_in_bytes";
    const limitsCpu = (await lab.driver.probe()).status.limits.includes("cpu");

    const { stdout } = await lab.run(sh(`cd /sys/fs/cgroup; cat ${files}`), { resources });

    expect(stdout).toMatch(limitsCpu || offersCgroups() ? /^150000( 100000)?\n$/ : /^$/);
  });

  test("a job's own /etc/passwd does not make it root", async () => {
    const source = join(lab.directory, "passwd");
    writeFileSync(source, "65534:x:0:0::/:/bin/sh\n");
    const mounts = [{ source, target: "/etc/passwd", readOnly: true }];

    const ran = await lab.run(["id", "-u"], {}, { mounts }).then(({ stdout }) => stdout, String);

    expect(ran).toMatch(/^65534\n$|did not become user/);
  });

  test("reports a workdir that the job cannot create", async () => {
    const launch = lab.launch(["true"], { workdir: "/nowhere/to/be" });
    const gate = { mayStart: () => true, signal: new AbortController().signal };

    const started = await lab.driver.start(launch, gate);

    await lab.driver.remove(launch.attemptId);
    expect(started).toMatchObject({ ok: false, error: { kind: "not-started" } });
    expect(started.ok ? "" : started.error.detail).toContain("/nowhere/to/be");
  });
}

/**
 * Whether this process can certainly limit its tasks. The driver's own report is not enough,
 * because a driver that has lost its cgroups reports no limit.
 */
function offersCgroups(): boolean {
  const path = (...names: readonly string[]): string => join("/sys/fs/cgroup", ...names);
  const needed = ["cpu", "memory", "pids"];
  if (!existsSync(path("cgroup.controllers"))) {
    return needed.every((name) => isWritable(path(name, "cgroup.procs")));
  }
  // Only the machine's root cgroup has no type. Any other, such as a container's, cannot enable
  // controllers while it holds processes.
  if (existsSync(path("cgroup.type"))) return false;
  const available = readFileSync(path("cgroup.controllers"), "latin1").split(/\s/);
  return needed.every((name) => available.includes(name)) && isWritable(path("cgroup.procs"));
}

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

export function reportsFullTmp(lab: DriverLab, isSupported = false): void {
  if (!isSupported) return;
  test.each([
    ["/tmp", "hasFilledTmp"],
    ["/dev/shm", "hasFilledShm"],
  ] as const)("reports that a failed task left its %s full", async (path, field) => {
    const failAfter = async (bytes: number) => {
      const started = await lab.start(["sleep", "60"], { tmpBytes: 1 << 20, shmBytes: 1 << 20 });
      // The driver's own timer, after which it opens them, fires first.
      await Bun.sleep(20);
      await lab.open(started, sh(`head -c ${bytes} /dev/zero >${path}/x`));
      await started.task.kill();
      return (await lab.end(started)).exit[field];
    };

    expect(await Promise.all([failAfter(2_000_000), failAfter(1000)])).toEqual([true, false]);
  });
}
