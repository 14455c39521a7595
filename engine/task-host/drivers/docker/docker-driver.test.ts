import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server, type ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import type { AttemptId } from "../../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../../model/job-fields/spec-defaults.ts";
import { EMPTY_SANDBOX, type TaskLaunch } from "../task-driver.ts";
import { dockerCapabilities } from "./capabilities.ts";
import { containerName, containerOptions } from "./container.ts";
import { DockerDriver } from "./docker-driver.ts";
import { chunk, entry } from "./testing/daemon-formats.ts";

let directory = "";
let daemon: Server;
type Answer = object | ((response: ServerResponse) => void);
/** The paths that the daemon responds to. It hangs on all others. */
let answers: Readonly<Record<string, Answer>> = {};
/** The request lines, which a daemon or a proxy may log. */
let requested: string[] = [];
/** The state of the next container. */
let wanted = Promise.withResolvers<unknown>();
const { DOCKER_HOST: hostBefore } = process.env;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "nl-docker-"));
  const socket = join(directory, "docker.sock");
  requested = [];
  wanted = Promise.withResolvers();
  daemon = createServer((request, response) => {
    requested.push(`${request.method} ${request.url}`);
    const path = request.url?.split("?")[0] ?? "";
    const isForDefaults = request.url?.includes("name=nl-defaults-");
    if (path === "/containers/create" && !isForDefaults) void json(request).then(wanted.resolve);
    const answer = isForDefaults ? { Id: "defaults" } : (answers[path] ?? found[path]);
    if (typeof answer === "function") answer(response);
    else if (answer !== undefined) response.end(JSON.stringify(answer));
  });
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

const spec = { ...SPEC_DEFAULTS, name: "", command: ["x"], image: "", env: {}, labels: {} };
const launch: TaskLaunch = {
  attemptId: "testtesttest.1" as AttemptId,
  fence: 1,
  clusterId: "c",
  directory,
  env: {},
  spec,
  onOutput: () => undefined,
  ...EMPTY_SANDBOX,
};
/** An image without any named user. */
const found: Readonly<Record<string, Answer>> = {
  "/images/alpine:latest/json": { Id: "sha256:1", Config: {} },
  "/containers/defaults/json": { Config: {} },
  "/containers/defaults": {},
  "/events": (response) => response.flushHeaders(),
  "/containers/one/archive": (response) => response.writeHead(404).end("{}"),
};
const created = { "/containers/create": { Id: "one" } };
const ofImage = { name: "alpine", id: "sha256:1", user: "", workdir: "", env: [] };
const capabilities = dockerCapabilities(null);
const { User, HostConfig } = containerOptions({
  hostKey: "test",
  launch,
  image: ofImage,
  capabilities,
});
const inspected = { "/containers/one/json": { Config: { User }, HostConfig } };

test.each([
  ["is to make the container", {}],
  ["is to describe it", created],
  ["is to attach to it", { ...created, ...inspected }],
])("an aborted start returns although the daemon hangs when it %s", async (_when, known) => {
  answers = known;
  const stop = new AbortController();

  const starting = new DockerDriver({ hostKey: "test", directory }).start(launch, {
    mayStart: () => true,
    signal: stop.signal,
  });
  setTimeout(() => stop.abort(), 50);

  expect(await starting).toMatchObject({ ok: false, error: { kind: "aborted" } });
});

test.each([
  [{ NL_GPU_IDS: "2,5" }, { DeviceIDs: ["2", "5"] }, ["CUDA_VISIBLE_DEVICES=0,1"]],
  [{}, { Count: 2 }, []],
])("with the assignment %j the request to the daemon has %j", async (env, request, visible) => {
  answers = {};
  const stop = new AbortController();
  const withGpus = { ...launch, env, spec: { ...spec, gpus: "2", env } };

  const starting = new DockerDriver({ hostKey: "test", directory }).start(withGpus, {
    mayStart: () => true,
    signal: stop.signal,
  });
  const received = (await wanted.promise) as ReturnType<typeof containerOptions>;
  stop.abort();
  await starting;

  expect(received.HostConfig?.DeviceRequests).toEqual([{ ...request, Capabilities: [["gpu"]] }]);
  expect(received.Env?.filter((line) => line.startsWith("CUDA_"))).toEqual(visible);
});

test("a sweep fails while a daemon that was used cannot be found, so that it is repeated", async () => {
  process.env["DOCKER_HOST"] = "unknown://daemon";
  const sweep = () => new DockerDriver({ hostKey: "test", directory }).sweep(() => false);
  await sweep();

  writeFileSync(join(directory, "hosts"), "");

  await expect(sweep()).rejects.toThrow("DOCKER_HOST");
});

test("a queued start is aborted immediately", async () => {
  answers = {};
  const driver = new DockerDriver({ hostKey: "test", directory });
  const others = new AbortController();
  const start = (signal: AbortSignal) => driver.start(launch, { mayStart: () => true, signal });
  const before = Array.from({ length: 4 }, () => start(others.signal));
  const stop = new AbortController();
  const waiting = start(stop.signal);

  setTimeout(() => stop.abort(), 20);

  expect(await waiting).toMatchObject({ ok: false, error: { kind: "aborted" } });
  others.abort();
  await Promise.all(before);
});

test("URLs contain nothing of a job except its name", async () => {
  answers = { ...created, ...inspected };
  const env = { PASSWORD: "swordfish" };
  const secretive = { ...launch, env, spec: { ...spec, command: ["login", "swordfish"] } };

  const stop = new AbortController();
  const driver = new DockerDriver({ hostKey: "test", directory });
  const starting = driver.start(secretive, { mayStart: () => false, signal: stop.signal });
  await wanted.promise;
  stop.abort();
  await starting;

  expect(requested).toContain(`POST /containers/create?name=${containerName(launch)}`);
  expect(requested.join("\n")).not.toContain("swordfish");
});

test("a job without an image runs in the node's default image", async () => {
  const defaultImage = "registry.local/tools:7";
  answers = { ...created, [`/images/${defaultImage}/json`]: { Id: "sha256:7", Config: {} } };
  const driver = new DockerDriver({ hostKey: "test", directory, settings: { defaultImage } });
  const stop = new AbortController();

  const starting = driver.start(launch, { mayStart: () => true, signal: stop.signal });

  expect(await wanted.promise).toMatchObject({ Image: defaultImage });
  stop.abort();
  await starting;
});

test("an image's defaults are those of its containers, even if its description is empty", async () => {
  const Config = { Entrypoint: ["env", "A=1"], User: "1000:1000", WorkingDir: "/etc" };
  answers = { "/containers/defaults/json": { Config } };
  const stop = new AbortController();
  const gate = { mayStart: () => true, signal: stop.signal };

  const starting = new DockerDriver({ hostKey: "test", directory }).start(launch, gate);

  expect(await wanted.promise).toMatchObject({ User: "1000:1000", WorkingDir: "/etc" });
  expect(requested).toContain("DELETE /containers/defaults?force=true&v=true");
  stop.abort();
  await starting;
});

test.each([
  ["is a link to itself", entry({ type: "2", linkTo: "passwd" })],
  ["has no end", Buffer.alloc(3_000_000)],
])("an image is rejected when its /etc/passwd %s", async (_what, archive) => {
  const answer = (response: ServerResponse) => response.end(archive);
  answers = { ...created, ...inspected, "/containers/one/archive": answer };

  const started = await new DockerDriver({ hostKey: "test", directory }).start(launch, {
    mayStart: () => true,
    signal: AbortSignal.timeout(50_000),
  });

  const detail = "cannot read /etc/passwd in the image: fix the image";
  expect(started).toEqual({ ok: false, error: { kind: "not-started", detail } });
});

test("output resumes without duplicates after the connection to the daemon breaks", async () => {
  const delivered = Promise.withResolvers<void>();
  const exit = Promise.withResolvers<void>();
  const State = { Running: false, ExitCode: 0, OOMKilled: false };
  answers = {
    ...created,
    "/containers/one/json": { Config: { User }, HostConfig, State },
    "/containers/one/attach": (response) => {
      response.write(chunk("one\n"));
      void delivered.promise.then(() => response.destroy());
    },
    "/containers/one/start": (response) => response.writeHead(204).end(),
    "/containers/one/wait": (response) => void exit.promise.then(() => response.end("{}")),
    "/containers/one/logs": (response) => {
      response.end(Buffer.concat([chunk("one\n"), chunk("two\n")]));
    },
  };
  const written: string[] = [];
  const onOutput: TaskLaunch["onOutput"] = (_stream, bytes) => {
    written.push(Buffer.from(bytes).toString());
    delivered.resolve();
    if (written.join("").includes("two")) exit.resolve();
  };
  const gate = { mayStart: () => true, signal: new AbortController().signal };

  const started = await new DockerDriver({ hostKey: "test", directory }).start(
    { ...launch, onOutput },
    gate,
  );
  if (!started.ok) throw new Error(started.error.detail);

  expect(await started.value.exited).toMatchObject({ exitCode: 0 });
  expect(written.join("")).toBe("one\ntwo\n");
});

test.each([
  ['{"Action":"oom"}\n', true],
  ["", false],
])("after SIGKILL, the late events %j mean out of memory: %p", async (events, oomKilled) => {
  const times = { StartedAt: "2026-01-01T00:00:00Z", FinishedAt: "2026-01-01T00:00:01Z" };
  const State = { Running: false, ExitCode: 137, OOMKilled: false, ...times };
  answers = {
    ...created,
    "/containers/one/json": { Config: { User }, HostConfig, State },
    "/containers/one/attach": (response) => response.end(),
    "/containers/one/start": (response) => response.writeHead(204).end(),
    "/containers/one/wait": {},
    "/events": (response) =>
      response.req.url?.includes("oom") ? response.end(events) : response.flushHeaders(),
  };
  const gate = { mayStart: () => true, signal: new AbortController().signal };

  const started = await new DockerDriver({ hostKey: "test", directory }).start(launch, gate);

  expect(started.ok && (await started.value.exited)).toMatchObject({ exitCode: 137, oomKilled });
});

test("large output is not duplicated when a busy daemon reports the exit late", async () => {
  const exit = Promise.withResolvers<void>();
  const State = { Running: false, ExitCode: 0, OOMKilled: false };
  const last = chunk(`${"x".repeat(199)}\n`);
  answers = {
    ...created,
    "/containers/one/json": { Config: { User }, HostConfig, State },
    "/containers/one/attach": (response) => response.end(Buffer.concat(Array(100).fill(last))),
    "/containers/one/start": (response) => response.writeHead(204).end(),
    "/containers/one/wait": (response) => void exit.promise.then(() => response.end("{}")),
    "/containers/one/logs": (response) => response.end(Buffer.concat(Array(100).fill(last))),
  };
  let bytes = 0;
  const onOutput: TaskLaunch["onOutput"] = (_stream, written) => {
    bytes += written.length;
  };
  const gate = { mayStart: () => true, signal: new AbortController().signal };

  const started = await new DockerDriver({ hostKey: "test", directory }).start(
    { ...launch, onOutput },
    gate,
  );
  if (!started.ok) throw new Error(started.error.detail);
  setTimeout(exit.resolve, 1_500);
  await started.value.exited;

  expect(bytes).toBe(100 * 200);
});

test.each([
  ["has it all", 4, "32m", { written: "two\n", outputLoss: "" }],
  [
    "lacks some of it",
    1_400,
    "32m",
    { written: "", outputLoss: expect.stringContaining("differs") },
  ],
  [
    "is too small",
    1e6,
    "1m",
    { written: "live\n", outputLoss: expect.stringContaining("last part") },
  ],
])("a new host continues the output if the log %s", async (_what, stdout, size, expected) => {
  const State = { Running: false, Status: "exited", ExitCode: 0, OOMKilled: false };
  const path = `/containers/${containerName(launch)}`;
  const HostConfig = { LogConfig: { Config: { "max-size": size } } };
  answers = {
    [`${path}/json`]: { Config: { Labels: { "nl.fence": "1" } }, State, HostConfig },
    [`${path}/wait`]: {},
    [`${path}/attach`]: (response) => response.end(chunk("live\n")),
    [`${path}/logs`]: (response) => response.end(chunk("one\ntwo\n")),
  };
  let written = "";
  const onOutput: TaskLaunch["onOutput"] = (_stream, bytes) => {
    written += Buffer.from(bytes).toString();
  };
  const before = { delivered: { stdout, stderr: 0 }, isOfAnotherBoot: false };

  const driver = new DockerDriver({ hostKey: "test", directory });
  const adopted = await driver.adopt({ ...launch, directory, onOutput }, before);

  const exit = await adopted?.exited;
  expect({ written, outputLoss: exit?.outputLoss }).toEqual(expected);
});

describe("a container that exited while its daemon was down has no result", () => {
  const state = { Running: false, ExitCode: 0, OOMKilled: false };
  const container = JSON.stringify({ Config: { User }, HostConfig, State: state });

  async function exitOf(daemonAnswers: typeof answers) {
    answers = {
      ...created,
      "/containers/one/start": (response) => response.writeHead(204).end(),
      "/containers/one/logs": (response) => response.end(),
      "/info": {},
      ...daemonAnswers,
    };
    const gate = { mayStart: () => true, signal: new AbortController().signal };
    const started = await new DockerDriver({ hostKey: "test", directory }).start(launch, gate);
    if (!started.ok) throw new Error(started.error.detail);
    return started.value.exited;
  }

  test("when the daemon is stopping and still responds on open connections", async () => {
    let lastCaller: ServerResponse["socket"] = null;
    let hasExited = false;
    const running = JSON.stringify({ Config: { User }, HostConfig, State: { Running: true } });

    const exit = await exitOf({
      "/containers/one/json": (response) => {
        const isTooLate = lastCaller !== null && response.socket !== lastCaller;
        lastCaller = null;
        if (isTooLate) response.destroy();
        else response.end(hasExited ? container : running);
      },
      "/containers/one/attach": (response) => response.end(),
      "/containers/one/wait": (response) => {
        hasExited = true;
        lastCaller = response.socket;
        response.end("{}");
      },
    });

    expect(exit.lostDetail).toContain("daemon");
  });

  test("when the next daemon responds through systemd socket activation", async () => {
    const watched = Promise.withResolvers<ServerResponse>();
    let hasStopped = false;

    const exit = await exitOf({
      "/events": (response) => {
        response.flushHeaders();
        watched.resolve(response);
      },
      "/containers/one/attach": (response) => response.end(),
      "/containers/one/wait": async (response) => {
        await watched.promise;
        hasStopped = true;
        response.end("{}");
      },
      "/containers/one/json": async (response) => {
        if (hasStopped) (await watched.promise).destroy();
        setTimeout(() => response.end(container), 50);
      },
    });

    expect(exit.lostDetail).toContain("daemon");
  });

  test.each([
    [[true, true], 3, { exitCode: 3, lostDetail: "", outputLoss: expect.stringMatching(/./) }],
    [[true, true], 255, { exitCode: null }],
    [[false, true], 0, { exitCode: null }],
    [[true, false], 0, { exitCode: null }],
  ])("unless both had live-restore: %j with %d gives %j", async (settings, ExitCode, expected) => {
    const [watched, described] = [Promise.withResolvers<ServerResponse>(), Promise.withResolvers()];
    let hasRestarted = false;

    const exit = await exitOf({
      "/events": (response) => {
        response.flushHeaders();
        watched.resolve(response);
      },
      "/info": (response) => {
        response.end(JSON.stringify({ LiveRestoreEnabled: settings[Number(hasRestarted)] }));
        response.socket?.once("close", described.resolve);
      },
      "/containers/one/attach": (response) => response.end(),
      "/containers/one/wait": async () => {
        await described.promise;
        await Bun.sleep(50);
        hasRestarted = true;
        (await watched.promise).destroy();
      },
      "/containers/one/json": { Config: { User }, HostConfig, State: { ...state, ExitCode } },
    });

    expect(exit).toMatchObject(expected);
  });

  test("when the daemon crashed in the middle of its responses", async () => {
    let output: ServerResponse | null = null;
    let isAway = false;
    // The usage meter inspects the container once, before its first request for statistics.
    const measured = Promise.withResolvers<void>();

    const exit = await exitOf({
      "/containers/one/stats": () => measured.resolve(),
      "/containers/one/json": (response) => {
        if (isAway) response.destroy();
        else response.end(container);
        isAway = false;
      },
      "/containers/one/attach": (response) => {
        output = response;
        response.write(chunk("one\n"));
      },
      "/containers/one/wait": async (response) => {
        response.flushHeaders();
        await measured.promise;
        isAway = true;
        response.destroy();
        output?.destroy();
      },
    });

    expect(exit.lostDetail).toContain("daemon");
  });

  const path = `/containers/${containerName(launch)}`;
  const found = {
    [`${path}/json`]: {
      Config: { Labels: { "nl.fence": "1" } },
      State: { ...state, Status: "exited" },
    },
    [`${path}/wait`]: {},
    [`${path}/logs`]: (response: ServerResponse) => response.end(),
  };
  const nothing = { delivered: { stdout: 0, stderr: 0 } };

  test("when a new host found no daemon at first", async () => {
    const driver = new DockerDriver({ hostKey: "test", directory });
    const before = { ...nothing, isOfAnotherBoot: false };
    answers = { [`${path}/json`]: (response) => response.destroy() };
    const missed = await driver.adopt(launch, before).catch(() => "away");

    answers = found;
    const adopted = await driver.adopt(launch, before);

    expect(missed).toBe("away");
    expect((await adopted?.exited)?.lostDetail).toContain("daemon");
  });

  test("when its host died before forwarding all of its input", async () => {
    const withInput = { ...launch, spec: { ...spec, stdin: btoa("half and half") } };
    const before = { ...nothing, isOfAnotherBoot: false };
    answers = { ...found, [`${path}/kill`]: (response) => response.writeHead(409).end("{}") };

    const adopted = await new DockerDriver({ hostKey: "test", directory }).adopt(withInput, before);

    expect((await adopted?.exited)?.lostDetail).toContain("its input was interrupted");
  });

  test("when the machine went down with the host and the daemon", async () => {
    answers = found;

    const before = { ...nothing, isOfAnotherBoot: true };
    const adopted = await new DockerDriver({ hostKey: "test", directory }).adopt(launch, before);

    expect((await adopted?.exited)?.lostDetail).toContain("daemon");
  });
});
