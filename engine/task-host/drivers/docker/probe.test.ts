import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server, type ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import Dockerode, { type ContainerCreateOptions } from "dockerode";
import { plainSpec } from "../../../documents/jobs/plain-spec.ts";
import type { AttemptId } from "../../../model/ids.ts";
import { EMPTY_SANDBOX, type Mount } from "../task-driver.ts";
import { findIdMapping, nodeId } from "./access/id-mapping.ts";
import { dockerCapabilities } from "./capabilities.ts";
import { DockerDriver } from "./docker-driver.ts";

const NAME_IN_USE = "the container name is already in use";

let directory = "";
let daemon: Server;
/** Why the daemon rejects such a container; empty if it accepts it. */
let rejection: (options: ContainerCreateOptions) => string = () => "";
let engine = "Engine";
let securityOptions: readonly string[] = [];
let made: ContainerCreateOptions = {};
let startCount = 0;
let cgroupDriver = "";
let mayWrite = true;
let attached: ServerResponse | null = null;
/** The requests before which another program removes the container, in order. */
let prunes: string[] = [];
let isRemoved = false;
let hasDefaultImage = false;
let imageUser = "";
/** The lines of a container's `uid_map` and `gid_map`. */
let idMap: (options: ContainerCreateOptions) => readonly string[];
let images: readonly string[] = [];
const { DOCKER_HOST: hostBefore } = process.env;

const NODE_IDS = "0 0 4294967295";
const OWN = process.getuid?.() ?? 0;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "nl-trial-"));
  [engine, securityOptions, startCount, rejection] = ["Engine", [], 0, () => ""];
  images = ["sha256:1"];
  [cgroupDriver, imageUser] = ["systemd", ""];
  idMap = () => [NODE_IDS];
  [hasDefaultImage, mayWrite, prunes] = [false, true, []];
  const answers: Readonly<Record<string, (body: string) => readonly [number, unknown]>> = {
    "/_ping": () => [200, "OK"],
    "/version": () => [200, { Components: [{ Name: engine }] }],
    "/info": () => [200, { SecurityOptions: securityOptions, CgroupDriver: cgroupDriver }],
    "/images/json": () => [200, images.map((Id) => ({ Id }))],
    "/images/alpine:latest/json": () => [
      hasDefaultImage ? 200 : 404,
      { Id: "sha256:1", Config: { User: imageUser } },
    ],
    "/containers/create": (body) => {
      made = JSON.parse(body);
      isRemoved = false;
      const message = rejection(made);
      return message === ""
        ? [201, { Id: "one" }]
        : [message === NAME_IN_USE ? 409 : 400, { message }];
    },
    "/containers/one/json": () => {
      const Mounts = made.HostConfig?.Mounts?.map(() => ({ Type: "bind" }));
      return [
        200,
        {
          Config: { User: made.User },
          HostConfig: made.HostConfig,
          Mounts,
          State: { ExitCode: 42 },
        },
      ];
    },
    "/containers/one/start": () => {
      startCount += 1;
      runProbeJob();
      return [204, ""];
    },
    "/containers/one/wait": () => [200, { StatusCode: 42 }],
    "/containers/one/logs": () => [
      200,
      ["uid", "gid"]
        .flatMap((kind) => idMap(made).map((line) => `/proc/self/${kind}_map: ${line}`))
        .join("\n"),
    ],
    "/images/sha256:1/json": () => [200, { Id: "sha256:1", Config: {} }],
  };
  daemon = createServer(async (request, response) => {
    const path = request.url?.split("?")[0] ?? "";
    if (path === "/events") return response.flushHeaders();
    if (isPruned(path)) return void response.writeHead(404).end("{}");
    if (path === "/containers/one/attach") {
      attached = response;
      return response.flushHeaders();
    }
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk);
    const [status, answer] = answers[path]?.(Buffer.concat(chunks).toString()) ?? [404, {}];
    response.writeHead(status).end(JSON.stringify(answer));
  });
  const socket = join(directory, "docker.sock");
  await new Promise<void>((resolve) => daemon.listen(socket, resolve));
  process.env["DOCKER_HOST"] = `unix://${socket}`;
});
afterEach(() => {
  if (hostBefore === undefined) Reflect.deleteProperty(process.env, "DOCKER_HOST");
  else process.env["DOCKER_HOST"] = hostBefore;
  daemon.closeAllConnections();
  daemon.close();
  rmSync(directory, { recursive: true });
});

function isPruned(path: string): boolean {
  if (path === `/containers/one/${prunes[0]}`) [isRemoved, prunes] = [true, prunes.slice(1)];
  return isRemoved && path.startsWith("/containers/one");
}

function runProbeJob(): void {
  const work = made.HostConfig?.Mounts?.find(({ Target: target }) => target === "/work")?.Source;
  if (work === undefined) return;
  const input = readFileSync(join(work, "input"));
  if (mayWrite) writeFileSync(join(work, "output"), input);
  attached?.end(Buffer.concat([Buffer.from([1, 0, 0, 0, 0, 0, 0, input.length]), input]));
}

const probed = async () => (await new DockerDriver({ hostKey: "test", directory }).probe()).status;

test("a daemon that cannot limit CPU is used without that limit, and reports it", async () => {
  rejection = ({ HostConfig: host }) => (host?.NanoCpus ? "NanoCPUs can not be set" : "");

  expect(await probed()).toMatchObject({ usable: true, limits: ["memory", "pids"] });
  expect(made.HostConfig?.Ulimits?.[0]?.Hard).toBeGreaterThan(1024);
});

test.each([true, false])(
  "a daemon with a low hard limit of open files keeps its other limits (CPU: %p)",
  async (limitsCpu) => {
    rejection = ({ HostConfig: host }) => {
      if (host?.Ulimits?.some(({ Hard: hard = 0 }) => hard > 1024)) return "error setting rlimits";
      return host?.NanoCpus && !limitsCpu ? "NanoCPUs can not be set" : "";
    };

    const { usable, limits } = await probed();

    expect([usable, limits.length]).toEqual([true, limitsCpu ? 3 : 2]);
    expect(made.HostConfig?.Mounts?.[0]?.Target).toBe("/etc/hosts");
  },
);

test("a daemon that cannot start containers is unusable even if it answers a ping", async () => {
  rejection = () => "no space left on device";

  const { usable, detail } = await probed();

  expect(usable).toBe(false);
  expect(detail).toContain("no space left on device");
});

test("a daemon that cannot see nl's files is usable, but reports that", async () => {
  hasDefaultImage = true;
  rejection = ({ HostConfig: host }) => (host?.Mounts?.length ? "no bind source" : "");

  const probe = await new DockerDriver({ hostKey: "test", directory }).probe();

  expect(probe).toMatchObject({ isImpaired: true, status: { usable: true } });
  expect(probe.status.detail).toContain("cannot see nl's files");
});

test("one failed probe job costs neither the driver nor nl's init", async () => {
  hasDefaultImage = true;
  const rejections = ["", "context deadline exceeded"];
  rejection = () => rejections.shift() ?? "";
  const driver = new DockerDriver({ hostKey: "test", directory });

  expect(await driver.probe()).toMatchObject({ isImpaired: false, status: { detail: "" } });
  expect(driver.lacks()).toEqual([]);
});

test.each([true, false])(
  "a daemon that passes the probe job needs one other container, which never starts (default image: %p)",
  async (hasImage) => {
    hasDefaultImage = hasImage;
    let createCount = 0;
    rejection = () => (++createCount > 2 ? "one too many" : "");
    const driver = new DockerDriver({ hostKey: "test", directory });

    const probes = await Promise.all([driver.probe(), driver.probe()]);

    expect(probes.map(({ status }) => status.limits.length)).toEqual([3, 3]);
    expect([createCount, startCount]).toEqual([2, 1]);
  },
);

test.each([true, false])(
  "a daemon fails the probe if a job's file does not arrive (default image: %p)",
  async (hasImage) => {
    [hasDefaultImage, mayWrite] = [hasImage, false];

    const { isImpaired, status } = await new DockerDriver({ hostKey: "test", directory }).probe();

    expect(isImpaired).toBe(true);
    expect(status.detail).toStartWith("a test job could not write to /work");
  },
);

test.each([
  ["without a user namespace", [NODE_IDS], [NODE_IDS], false, [1, 2000]],
  ["that is rootless", [`0 ${OWN} 1`, "1 9000 65536"], null, true, [1, 2000]],
  ["with userns-remap", ["0 9000 1000", "1000 50000 9000"], [NODE_IDS], false, [9001, 51_000]],
  ["that remaps user 0 to nl", [`0 ${OWN} 1`, "1 9000 9000"], [NODE_IDS], false, [9000, 10_999]],
])("a container shows the IDs of a daemon %s", async (_, map, ofDaemon, isRootless, owners) => {
  idMap = ({ HostConfig: host }) => (host?.UsernsMode === "host" ? (ofDaemon ?? map) : map);
  const docker = new Dockerode({ socketPath: join(directory, "docker.sock") });
  const { log } = dockerCapabilities(null);
  const signal = new AbortController().signal;

  const found = await findIdMapping({ docker, labels: {}, log, imageId: "sha256:1", signal });

  expect(found?.isRootless).toBe(isRootless);
  expect([1, 2000].map((id) => nodeId(found?.remappedIds?.uids ?? [], id))).toEqual(owners);
});

test("a default image with a user of its own does not hide that the daemon is rootless", async () => {
  [hasDefaultImage, imageUser] = [true, "4321"];
  idMap = () => [`0 ${OWN} 1`, "1 9000 65536"];
  const driver = new DockerDriver({ hostKey: "test", directory });
  const ids = { attemptId: "testtesttest.1" as AttemptId, fence: 1, clusterId: "c" };
  const launch = { ...ids, ...EMPTY_SANDBOX, directory, env: {}, spec: plainSpec(["x"]) };
  const gate = { mayStart: () => false, signal: new AbortController().signal };

  await driver.probe();
  imageUser = "";
  await driver.start({ ...launch, isOwnAccount: true, onOutput: () => undefined }, gate);

  expect(made).toMatchObject({ Cmd: ["x"], User: "0:0" });
});

test("a daemon that cannot run nl's init runs jobs with its own, and reports that", async () => {
  hasDefaultImage = true;
  rejection = ({ HostConfig: host }) => (host?.Init ? "" : "permission denied");
  const driver = new DockerDriver({ hostKey: "test", directory });

  expect(await driver.probe()).toMatchObject({ isImpaired: false, status: { detail: "" } });
  expect(driver.lacks()).toEqual(["init"]);
});

test.each(["archive", "json", "attach", "start"])(
  "a container that is pruned before the request %s is created again, and starts once",
  async (request) => {
    [hasDefaultImage, prunes] = [true, [request]];
    let createCount = 0;
    rejection = () => (++createCount > 3 ? "one too many" : "");

    expect(await probed()).toMatchObject({ usable: true, detail: "" });
    expect([createCount, startCount]).toEqual([3, 1]);
  },
);

test("a daemon without cgroups is not taken for one that cannot see files", async () => {
  rejection = ({ HostConfig: host }) => (host?.Memory ? "no cgroups" : "");

  expect(await probed()).toMatchObject({ limits: [], detail: expect.stringMatching(/^image /) });
});

test("a daemon that accepts limits without having cgroups is reported to have none", async () => {
  cgroupDriver = "none";

  expect(await probed()).toMatchObject({ usable: true, limits: [] });
});

test("Podman gets the seccomp profile as a file, and a log driver that it supports", async () => {
  engine = "Podman Engine";
  rejection = ({ HostConfig: host }) => {
    const filter = host?.SecurityOpt?.find((option: string) => option.startsWith("seccomp=/"));
    return filter === undefined || host?.LogConfig?.Type === "local" ? "as Docker's" : "";
  };

  expect(await probed()).toMatchObject({ usable: true, limits: ["memory", "cpu", "pids"] });
});

test("a trial container does not run the entrypoint of the image that it borrows", async () => {
  const programs: unknown[] = [];
  rejection = ({ Entrypoint: entrypoint, Cmd: command }) => {
    programs.push([entrypoint?.[0], ...(command ?? [])].join(" "));
    return "";
  };

  await probed();

  expect(programs).toEqual(["/nl-trial", "/sbin/docker-init /nl-probe 42"]);
});

test("a trial container that is still being removed costs no limit", async () => {
  const rejections: string[] = Array(4).fill(NAME_IN_USE);
  rejection = () => rejections.pop() ?? "";

  expect(await probed()).toMatchObject({ usable: true, limits: ["memory", "cpu", "pids"] });
});

test("the trial is repeated if the image that it borrows is removed meanwhile", async () => {
  images = ["sha256:pruned"];
  rejection = ({ Image: image }) => {
    images = ["sha256:1"];
    return image === "sha256:1" ? "" : "no such image";
  };

  expect(await probed()).toMatchObject({ usable: true, limits: ["memory", "cpu", "pids"] });
});

test.each<[readonly string[], readonly Mount[], boolean]>([
  [["name=selinux"], [{ source: "/srv", target: "/data", readOnly: true }], true],
  [["name=selinux"], [], false],
  [["name=apparmor"], [{ source: "/srv", target: "/data", readOnly: true }], false],
])("with %j and the mounts %j, SELinux labels are off: %p", async (options, mounts, isOff) => {
  securityOptions = options;
  const driver = new DockerDriver({ hostKey: "test", directory });
  const ids = { attemptId: "testtesttest.1" as AttemptId, fence: 1, clusterId: "c" };
  const launch = { ...ids, ...EMPTY_SANDBOX, directory, env: {}, spec: plainSpec(["x"]), mounts };
  const gate = { mayStart: () => false, signal: new AbortController().signal };

  await driver.probe();
  hasDefaultImage = true;
  await driver.start({ ...launch, onOutput: () => undefined }, gate);

  expect(made.Cmd).toEqual(["x"]);
  expect(made.HostConfig?.SecurityOpt.includes("label=disable")).toBe(isOff);
  // A confined container cannot read a file of the node, not even a hosts file.
  expect(made.HostConfig?.Mounts?.length === 0).toBe(mounts.length === 0);
});
