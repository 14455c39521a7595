import { afterEach, beforeEach, expect, spyOn, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ContainerCreateOptions } from "dockerode";
import { plainSpec } from "../../../documents/jobs/plain-spec.ts";
import { err, ok } from "../../../lib/result.ts";
import type { AttemptId } from "../../../model/ids.ts";
import { EMPTY_SANDBOX, type Mount, type RunningTask } from "../task-driver.ts";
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
/** This daemon runs nothing, so with the default image the probe job fails. */
let hasDefaultImage = false;
let images: readonly string[] = [];
const { DOCKER_HOST: hostBefore } = process.env;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "nl-trial-"));
  [engine, securityOptions, startCount, rejection] = ["Engine", [], 0, () => ""];
  images = ["sha256:1"];
  hasDefaultImage = false;
  const answers: Readonly<Record<string, (body: string) => readonly [number, unknown]>> = {
    "/_ping": () => [200, "OK"],
    "/version": () => [200, { Components: [{ Name: engine }] }],
    "/info": () => [200, { SecurityOptions: securityOptions }],
    "/images/json": () => [200, images.map((Id) => ({ Id }))],
    "/images/alpine:latest/json": () => [
      hasDefaultImage ? 200 : 404,
      { Id: "sha256:1", Config: {} },
    ],
    "/containers/create": (body) => {
      made = JSON.parse(body);
      const message = rejection(made);
      return message === ""
        ? [201, { Id: "one" }]
        : [message === NAME_IN_USE ? 409 : 400, { message }];
    },
    "/containers/one/json": () => {
      const Mounts = made.HostConfig?.Mounts?.map(() => ({ Type: "bind" }));
      return [200, { Config: { User: made.User }, HostConfig: made.HostConfig, Mounts }];
    },
    "/containers/one/start": () => {
      startCount += 1;
      return [204, ""];
    },
  };
  daemon = createServer(async (request, response) => {
    const path = request.url?.split("?")[0] ?? "";
    if (path === "/events") return response.flushHeaders();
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
    expect(made.HostConfig?.Mounts).toHaveLength(1);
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

test("one failed probe job does not move jobs to another driver", async () => {
  hasDefaultImage = true;
  const driver = new DockerDriver({ hostKey: "test", directory });
  spyOn(driver, "start")
    .mockImplementation(async ({ attemptId, onOutput }) => {
      await onOutput("stdout", Buffer.from(attemptId));
      return ok({ exited: Promise.resolve({ exitCode: 42, lostDetail: "" }) } as RunningTask);
    })
    .mockResolvedValueOnce(err({ kind: "not-started", detail: "context deadline exceeded" }));

  expect(await driver.probe()).toMatchObject({ isImpaired: false, status: { detail: "" } });
});

test("a daemon that passes the probe job needs one other container, which never starts", async () => {
  hasDefaultImage = true;
  let createCount = 0;
  rejection = () => (++createCount > 1 ? "one too many" : "");
  const driver = new DockerDriver({ hostKey: "test", directory });
  const start = spyOn(driver, "start").mockImplementation(async ({ attemptId, onOutput }) => {
    await onOutput("stdout", Buffer.from(attemptId));
    return ok({ exited: Promise.resolve({ exitCode: 42, lostDetail: "" }) } as RunningTask);
  });

  const probes = await Promise.all([driver.probe(), driver.probe()]);

  expect(probes.map(({ status }) => status.limits.length)).toEqual([3, 3]);
  expect([createCount, startCount, start.mock.calls.length]).toEqual([1, 0, 1]);
});

test("a daemon without cgroups is not taken for one that cannot see files", async () => {
  rejection = ({ HostConfig: host }) => (host?.Memory ? "no cgroups" : "");

  expect(await probed()).toMatchObject({ limits: [], detail: expect.stringMatching(/^image /) });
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
  await probed();

  expect(made.Entrypoint).toEqual(["/nl-trial"]);
});

test("concurrent probes share one trial container", async () => {
  const driver = new DockerDriver({ hostKey: "test", directory });

  const probes = await Promise.all([driver.probe(), driver.probe()]);

  expect(probes.map(({ status }) => status.usable)).toEqual([true, true]);
  expect(startCount).toBe(1);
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
