import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chmodSync, chownSync, existsSync, mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { $ } from "bun";
import * as fc from "fast-check";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { collectArtifacts } from "../../engine/task-host/artifacts/collect-artifacts.ts";
import { recordUnpackedTime } from "../../engine/task-host/artifacts/unpacked-time.ts";
import { DockerDriver } from "../../engine/task-host/drivers/docker/docker-driver.ts";
import { isRoot } from "../../engine/task-host/drivers/process/sandbox.ts";
import { storedInput } from "../../engine/task-host/drivers/standard-input.ts";
import {
  type Mount,
  NOBODY_ID,
  type TaskLaunch,
} from "../../engine/task-host/drivers/task-driver.ts";
import { JobDirectory } from "../../engine/task-host/files/job-directory.ts";
import { nodeKeyOf } from "../../engine/task-host/server/host-key.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { DriverLab, firstOutput } from "./driver-lab.ts";
import { ELEMENT_VIEW, HARMLESS, PERMANENT } from "./element-traces.ts";
import { commandLines } from "./process-list.ts";
import { ARRAY, OTHER_ARRAY, ReusingDriver } from "./reusing-driver.ts";
import { NOTHING_BEFORE } from "./task-driver.ts";

/** The same elements give the same output, outcome and files in new and in reused containers. */

const SEED = Number(process.env["SEED"] ?? 1);
const hostKey = `reuse-${process.pid}`;
const ELEMENTS = { ...HARMLESS, ...PERMANENT };
const NAMES = Object.keys(ELEMENTS);
/** The name of the container, and of its process 1. */
const WHERE = "cat /proc/sys/kernel/hostname /proc/1/comm";

/** The test image has too few programs, so elements get this machine's. */
const PROGRAMS: readonly Mount[] = ["/usr", "/bin", "/lib", "/lib64"]
  .filter(existsSync)
  .map((target) => ({ source: realpathSync(target), target, readOnly: true }));

type Variant = {
  readonly image: readonly string[];
  readonly hasWork: boolean;
  readonly isRootUser?: boolean;
  /** The elements that run outside the release tier. */
  readonly names: readonly string[];
};

type Setting = Pick<Variant, "hasWork" | "isRootUser"> & Record<"image" | "array", string>;

const FEW = ["nothing", "files", "files in /work", "modes"];
const ROOT_USER = { uid: 0, gid: 0, mayBeRoot: true };

const ENTRYPOINT = 'ENTRYPOINT ["env", "FROM_ENTRYPOINT=1"]';
const VARIANTS: Readonly<Record<string, Variant>> = {
  "without files": { image: ['ENTRYPOINT [""]'], hasWork: false, names: FEW },
  "with /work and an entrypoint": {
    image: [ENTRYPOINT, "ENV A=image B=image"],
    hasWork: true,
    names: NAMES,
  },
  // Without root, such files need a container that changes their owner.
  "with the image's user": {
    image: ["USER 4321:4321", "WORKDIR /etc"],
    hasWork: isRoot(),
    names: FEW,
  },
  // Even without capabilities, root owns /dev and the files of process 1.
  "as root": {
    image: [],
    hasWork: false,
    isRootUser: true,
    names: ["nothing", "files", "devices", "the OOM score of init"],
  },
};

const images: string[] = [];
const sh = (script: string): readonly string[] => ["sh", "-c", script];

async function makeImage(changes: readonly string[]): Promise<string> {
  const [image, container] = [`nl-${hostKey}:${images.length}`, `nl-${hostKey}-base`];
  images.push(image);
  const flags = ["ENV PATH=/usr/bin:/bin", ...changes].map((change) => `--change=${change}`);
  await $`docker create --name ${container} alpine:latest true`.quiet();
  await $`docker commit ${flags} ${container} ${image}; docker rm ${container}`.quiet();
  return image;
}

/** As the task host prepares an upload. */
function withWork({ directory, ...launch }: TaskLaunch): Partial<TaskLaunch> {
  const source = join(directory, "upload");
  mkdirSync(source);
  writeFileSync(join(source, "input"), "");
  chmodSync(source, 0o755);
  const [uid = 0, gid = 0] = isRoot()
    ? [NOBODY_ID, NOBODY_ID]
    : [process.getuid?.(), process.getgid?.()];
  for (const path of [source, join(source, "input")]) chownSync(path, uid, gid);
  const mounts = [...launch.mounts, { source, target: "/work", readOnly: false }];
  return { uid, gid, isOwnAccount: !isRoot(), mounts };
}

describe.skipIf(isMissing("docker"))("a reused container", () => {
  // The parent of a host's directory identifies its node, so it must not be the temporary directory.
  const hostIn = (directory: string): string => join(directory, "host");
  const lab = new DriverLab((directory) => {
    mkdirSync(hostIn(directory));
    return new ReusingDriver(hostKey, hostIn(directory));
  }, ARRAY);
  beforeAll(() => lab.driver.probe());
  afterAll(async () => {
    await lab.driver.close?.();
    const left = await $`docker ps --all --quiet --filter label=nl.host=${hostKey}`.text();
    await JobDirectory.remove(lab.directory);
    if (images.length > 0) await $`docker rmi --force ${images}`.quiet();
    expect(left).toBe("");
  });

  async function observe(name: string, { image, hasWork, isRootUser, array }: Setting) {
    const script = `${WHERE}; ${ELEMENT_VIEW}\n${ELEMENTS[name]}`;
    const spec = { image, tmpBytes: 8 << 20, env: { B: name }, workdir: hasWork ? "/work" : "" };
    const bare = { ...lab.launch(sh(script), spec), mounts: PROGRAMS };
    const { attemptId, directory } = bare;
    const user = isRootUser ? ROOT_USER : {};
    const own = { attemptId, directory, array, mounts: PROGRAMS, ...(hasWork && withWork(bare)) };
    const { exit, stdout, stderr } = await lab.run(sh(script), spec, { ...own, ...user });
    const [container = "", init = "", ...lines] = stdout.split("\n");
    const { exitCode, signal, oomKilled, lostDetail } = exit;
    const files = await $`find . -printf '%p %M %U:%G %l\n' 2>&1 | sort`
      .cwd(directory)
      .nothrow()
      .text();
    const outcome = { exitCode, signal, oomKilled, lostDetail };
    return { container, init, seen: { name, stdout: lines.join("\n"), stderr, outcome, files } };
  }

  test.each(Object.entries(VARIANTS))("gives what a new one gives, %s", async (_title, wanted) => {
    const variant = { ...wanted, image: await makeImage(wanted.image) };
    const names = runsTier("release") ? NAMES : wanted.names;
    const order = fc.shuffledSubarray([...names], { minLength: names.length });
    const sequence = [...(await fc.sample(order, { seed: SEED, numRuns: 1 })).flat(), "nothing"];
    const expected = new Map<string, unknown>();
    for (const name of names)
      expected.set(name, (await observe(name, { ...variant, array: "" })).seen);

    const sharedAfter = new Set<string>();
    let previous = { name: "", container: "" };
    for (const name of sequence) {
      const { container, init, seen } = await observe(name, { ...variant, array: ARRAY });

      expect<unknown>(seen, `after "${previous.name}"`).toEqual(expected.get(name));
      expect(init).toBe("nl-starter");
      if (container === previous.container) sharedAfter.add(previous.name);
      previous = { name, container };
    }

    // A container that was never used twice would pass as well.
    expect(sharedAfter.size).toBeGreaterThan(names.filter((name) => name in HARMLESS).length / 2);
  });

  test("allows no escape and no forbidden system call", async () => {
    const variant = { image: await makeImage([]), hasWork: false, array: ARRAY };

    for (const name of NAMES.filter((one) => /escapes|forbidden/.test(one))) {
      const { init, seen } = await observe(name, variant);

      expect(init).toBe("nl-starter");
      expect(seen.stdout.split("looked\n")[1]).toBe("tried\n");
    }
  });

  test("gives an element no way to the starter's connection or memory", async () => {
    const program = String.raw`use Socket;
      ($path) = grep { readlink =~ /^socket/ } glob "/proc/1/fd/*" or die; ($fd) = $path =~ /(\d+)$/;
      open $file, $_, $path and print "opened\n" for "<", ">";
      syscall(438, syscall(434, 1, 0), $fd + 0, 0) < 0 or print "copied\n";
      socket $own, AF_UNIX, SOCK_STREAM, 0; -S "/etc/.nl-starter" or die;
      connect $own, sockaddr_un "/etc/.nl-starter" and print "connected\n";
      -c or print "$_\n" for "/proc/1/mem", "/proc/1/task/1/mem", "/proc/1/root/proc/1/mem";
      print "tried\n"`;

    const { stdout, stderr } = await lab.run(
      ["/usr/bin/perl", "-e", program],
      {},
      { mounts: PROGRAMS },
    );

    expect(stdout + stderr).toBe("tried\n");
  });

  test.each([ARRAY, ""])("names a program of another architecture (array: %j)", async (array) => {
    const source = join(lab.directory, "foreign");
    writeFileSync(source, "\x7fELF", { mode: 0o755 });
    const mounts = [{ source, target: "/bin/sh", readOnly: true }];

    const { stderr } = await lab.run(["sh"], {}, { array, mounts });

    expect(stderr).toEndWith("exec sh failed: Exec format error\n");
  });

  test.each([ARRAY, ""])("runs a command that calls Docker's init (array: %j)", async (array) => {
    const command = ["/sbin/docker-init", "-s", "--", "/sbin/docker-init", "pwd"];

    const { exit, stdout } = await lab.run(command, {}, { array });

    expect([exit.exitCode, stdout]).toEqual([0, "/tmp\n"]);
  });

  test.each([ARRAY, ""])("obeys the options of Docker's init (array: %j)", async (array) => {
    const script = `
      init=/sbin/docker-init
      $init -e 143 -- sh -c 'kill $PPID; exec sleep 15'; echo $?
      $init -se3 -e 4 -- sh -c 'exit 3'; echo $?
      $init -p SIGKILL -e 143 -- sh -c 'exit 5'; echo $?
      $init -p NONE -- true; echo $?
      $init -g -- sh -c 'trap : TERM; sh -c "kill $PPID; exec sleep 15"; echo $?'
      export child='trap "echo orphan; exit" TERM; kill -9 $0; sleep 15 & wait'
      sh -c '$0 -g -p SIGTERM -- sh -c "$child" $$; :' $init | head -n 1`;

    const { stdout } = await lab.run(["sh", "-c", script], { killGraceMillis: 0 }, { array });

    expect(stdout).toBe("0\n0\n5\n1\n143\norphan\n");
  });

  test.each([ARRAY, ""])("obeys TINI_KILL_PROCESS_GROUP (array: %j)", async (array) => {
    const child = 'trap "echo child; exit" USR1; sh -c "echo ready; exec sleep 15"';
    const wrapper = ["sh", "-c", `trap : USR1; (${child}); :`];
    const image = await makeImage(["ENV TINI_KILL_PROCESS_GROUP=1"]);

    for (const spec of [{ image }, { env: { TINI_KILL_PROCESS_GROUP: "1" } }]) {
      const started = await lab.start(wrapper, spec, { array });
      await firstOutput(started);
      await started.task.signal("USR1");

      expect((await lab.end(started)).stdout).toBe("ready\nchild\n");
    }
  });

  test("reports a command that cannot run as a new one does", async () => {
    const file = join(lab.directory, "script");
    writeFileSync(file, 'echo "without an interpreter line: $1"');
    chmodSync(file, 0o755);
    const mounts = [{ source: file, target: "/script", readOnly: true }];
    const run = async (command: readonly string[], array: string) => {
      const { exit, stdout, stderr } = await lab.run(command, {}, { array, mounts });
      return [exit.exitCode, stdout, stderr.replace(/\(\d+\)/, "")];
    };

    for (const command of [["missing"], ["/etc/passwd"], ["/etc/passwd/x"], ["/script", "a"]]) {
      expect(await run(command, ARRAY)).toEqual(await run(command, ""));
    }
  });

  const initOf = async (spec: Partial<JobSpec>, launch: Partial<TaskLaunch> = {}, on = lab) =>
    (await on.run(["cat", "/proc/1/comm"], spec, launch)).stdout.trim();

  test("is not for an element that must outlive its host, or that shares something writable", async () => {
    const writable = [{ source: lab.directory, target: "/data", readOnly: false }];
    const inits = [
      await initOf({ once: true }),
      await initOf({ onLost: "wait" }),
      await initOf({ lostAfterMillis: 60_000 }),
      await initOf({ network: "host" }),
      await initOf({}, { stdin: storedInput(Buffer.from("x")) }),
      await initOf({}, { mounts: writable }),
      await initOf({ image: await makeImage(["VOLUME /data"]) }),
      await initOf({ image: await makeImage(["HEALTHCHECK CMD true"]) }),
    ];

    expect(inits).not.toContain("nl-starter");
    expect(await initOf({})).toBe("nl-starter");
  });

  /** The container's process 1, and why an element with an upload and artifacts fails. */
  async function collectAfter(write: string, { image = "", array = ARRAY } = {}) {
    const spec = { image, upload: "a".repeat(64), artifacts: ["*put"], workdir: "/work" };
    const command = sh(`${write}; cat /proc/1/comm`);
    const launch = lab.launch(command, spec);
    const { attemptId, directory } = launch;
    const work = withWork(launch);
    await recordUnpackedTime(launch.spec, directory);
    const { stdout } = await lab.run(command, spec, { attemptId, directory, array, ...work });
    const task = { directory, target: join(directory, "output"), needsArtifacts: true };
    return { init: stdout.trim(), failure: (await collectArtifacts(launch.spec, task)).failure };
  }

  test.each([
    ["nothing", "true", "missing"],
    ["over an uploaded match", "echo new >input", null],
    ["a new match", "touch output", null],
  ])("serves an element with an upload and artifacts that writes %s", async (_, write, failure) => {
    expect<unknown>(await collectAfter(write)).toEqual({ init: "nl-starter", failure });
  });

  test("agrees with a new one on what the image's user has written to an upload", async () => {
    const image = await makeImage(["USER 4321:4321"]);
    const rewrite = "cp -p input /tmp; cp -p /tmp/input .";

    for (const array of ["", ARRAY]) {
      expect((await collectAfter("true", { image, array })).failure).toBe("missing");
      expect((await collectAfter(rewrite, { image, array })).failure).toBeNull();
    }
  });

  test("serves one array with one set of limits, and no element after a signal or an exec", async () => {
    const where = async (spec: Partial<JobSpec> = {}, array = ARRAY) =>
      (await lab.run(sh(WHERE), spec, { array })).stdout;
    const first = await where();
    const others = [
      await where({}, OTHER_ARRAY),
      await where({ env: { ONLY_HERE: "1" } }),
      await where({ tmpBytes: 1 << 20 }),
    ];

    for (const touch of ["signal", "exec"]) {
      const started = await lab.start(sh(`${WHERE}; until test -e /tmp/go; do sleep 0.05; done`));
      if (touch === "exec") await lab.open(started, ["touch", "/tmp/go"]);
      else await started.task.signal("USR1");
      await lab.end(started);
      others.push(await where());
    }

    expect(new Set([first, ...others]).size).toBe(6);
  });

  test.each([
    ["a child", "sh -c 'x=$(head -c 90000000 /dev/zero | tr \"\\0\" x)'; true"],
    ["a file", "exec head -c 60000000 /dev/zero >/tmp/x"],
  ])("blames only the element that exceeds its memory with %s", async (_title, script) => {
    const resources = { cpuMillis: 1000, memoryBytes: 16 << 20, pids: 32 };

    const large = await lab.run(sh(script), { resources });
    const next = await lab.run(["true"], { resources });

    expect(large.exit).toMatchObject({ oomKilled: true, lostDetail: "" });
    expect(next.exit).toMatchObject({ oomKilled: false, exitCode: 0 });
  });

  // A task host would hide a late removal, because it also sweeps and takes time to report.
  test.each(["its host", "the next host", "another process"])(
    "has no process left when %s reports its end",
    async (reporter) => {
      const sleep = `sleep ${600 + Math.random()}`;
      const started = await lab.start(sh(`cat /proc/1/comm; setsid ${sleep} & wait`));
      await until("the element runs", () => commandLines().includes(sleep));
      const other = new DockerDriver({ hostKey, directory: hostIn(lab.directory) });

      if (reporter === "its host") await Promise.all([started.task.kill(), started.task.exited]);
      else if (reporter === "the next host") await other.adopt(started.launch, NOTHING_BEFORE);
      else await other.destroyReused(nodeKeyOf(hostIn(lab.directory)));
      const isRunning = commandLines().includes(sleep);

      await started.task.kill();
      expect([(await lab.end(started)).stdout, isRunning]).toEqual(["nl-starter\n", false]);
    },
  );

  test("measures each element by itself, and shows the disk guard only that element", async () => {
    const large = await lab.run(sh("x=$(head -c 20000000 /dev/zero | tr '\\0' x)"));
    const small = await lab.run(["true"]);
    const bare = lab.launch(["true"]);
    const own = { attemptId: bare.attemptId, directory: bare.directory, ...withWork(bare) };
    const started = await lab.start(sh("echo x >/work/new; echo up; exec sleep 600"), {}, own);
    while (started.output.stdout.length === 0) await Bun.sleep(5);
    const found = [
      existsSync(join(bare.directory, "upload/new")),
      started.task.processes?.().length,
    ];
    await started.task.kill();
    await lab.end(started);

    expect(found).toEqual([true, 1]);
    expect(existsSync(join(bare.directory, "upload/new"))).toBe(true);
    expect(large.exit.peakMemoryBytes).toBeGreaterThan(20e6);
    expect(small.exit.peakMemoryBytes).toBeWithin(1, 10e6);
  });

  test("needs a short element first, and a node that allows it", async () => {
    const settings = { defaultImage: "alpine:latest", reusesContainers: true };
    const fresh = new DriverLab(
      (directory) => new DockerDriver({ hostKey, directory, settings }),
      ARRAY,
    );
    await fresh.driver.probe();

    const first = await initOf({}, {}, fresh);
    // On a busy machine, no element may be short for a while.
    while ((await initOf({}, {}, fresh)) !== "nl-starter");
    settings.reusesContainers = false;
    const last = await initOf({}, {}, fresh);

    await fresh.driver.close?.();
    fresh.remove();
    expect([first, last]).not.toContain("nl-starter");
  });
});
