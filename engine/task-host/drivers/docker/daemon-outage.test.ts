import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import type { ServerResponse } from "node:http";
import { Readable } from "node:stream";
import type { TaskLaunch } from "../task-driver.ts";
import { containerName } from "./container.ts";
import { DockerDriver } from "./docker-driver.ts";
import { chunk, reportChunk } from "./testing/daemon-formats.ts";
import {
  type Answers,
  created,
  FakeDaemon,
  HostConfig,
  inspected,
  LAUNCH,
  spec,
  User,
} from "./testing/fake-daemon.ts";

let daemon: FakeDaemon;
let launch: TaskLaunch;

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  launch = { ...LAUNCH, directory: daemon.directory };
});
afterEach(() => daemon.close());

const newDriver = (): DockerDriver =>
  new DockerDriver({ hostKey: "test", directory: daemon.directory });

test("another request separates attaching the input from the start", async () => {
  daemon.answers = {
    ...created,
    ...inspected,
    "/containers/one/attach": (response) => response.end(),
    "/containers/one/start": (response) => response.writeHead(500).end("{}"),
    [`/containers/${containerName(launch)}`]: {},
  };
  const gate = { mayStart: () => true, signal: new AbortController().signal };

  await newDriver().start({ ...launch, stdin: Readable.from([]) }, gate);

  expect(daemon.requested.filter((line) => /\/(attach|start)/.test(line))).toEqual([
    expect.stringContaining("stdin=true"),
    expect.stringContaining("stdout=true"),
    expect.stringContaining("/start"),
  ]);
});

describe("a container that exited while its daemon was down has no result", () => {
  const state = { Running: false, ExitCode: 0, OOMKilled: false };
  const container = JSON.stringify({ Config: { User }, HostConfig, State: state });

  async function exitOf(daemonAnswers: Answers) {
    daemon.answers = {
      ...created,
      "/containers/one/start": (response) => response.writeHead(204).end(),
      "/containers/one/logs": (response) => response.end(),
      "/info": {},
      ...daemonAnswers,
    };
    const gate = { mayStart: () => true, signal: new AbortController().signal };
    const started = await newDriver().start(launch, gate);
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

  const unread = { lostDetail: "", outputLoss: expect.stringContaining("size") };

  test.each([
    [[true, true], 3, "", { ...unread, exitCode: 3, isCodeUnknown: false }],
    [[true, true], 255, "", { ...unread, isCodeUnknown: true }],
    [[true, true], 255, "0 0+0", { exitCode: 0, isCodeUnknown: false, outputLoss: "" }],
    [[true, true], 255, "3/gzip", { ...unread, exitCode: 3, isCodeUnknown: false }],
    [[false, true], 0, "0", { exitCode: null }],
    [[true, false], 0, "0", { exitCode: null }],
  ])("unless both had live-restore: %j, %d, report %j", async (settings, ExitCode, report, end) => {
    const stderr = Buffer.concat(
      report.split(" ").map((one) => reportChunk(launch.attemptId, one)),
    );
    const [watched, described] = [Promise.withResolvers<ServerResponse>(), Promise.withResolvers()];
    let hasRestarted = false;
    let output: ServerResponse | null = null;

    const exit = await exitOf({
      "/events": (response) => {
        response.flushHeaders();
        watched.resolve(response);
      },
      "/info": (response) => {
        response.end(JSON.stringify({ LiveRestoreEnabled: settings[Number(hasRestarted)] }));
        response.socket?.once("close", described.resolve);
      },
      "/containers/one/attach": (response) => {
        output = response;
        response.write(stderr);
      },
      "/containers/one/wait": async () => {
        await described.promise;
        await Bun.sleep(50);
        hasRestarted = true;
        output?.end();
        (await watched.promise).destroy();
      },
      "/containers/one/json": { Config: { User }, HostConfig, State: { ...state, ExitCode } },
    });

    expect(exit).toMatchObject(end);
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

  const path = `/containers/${containerName(LAUNCH)}`;
  const found = {
    [`${path}/json`]: {
      Config: { Labels: { "nl.fence": "1" } },
      State: { ...state, Status: "exited" },
    },
    [`${path}/wait`]: {},
    [`${path}/logs`]: (response: ServerResponse) => response.end(),
  };
  const nothing = { delivered: { stdout: 0, stderr: 0 } };

  test.each([
    [false, { lostDetail: expect.stringContaining("daemon") }],
    [true, { lostDetail: "", isCodeUnknown: true }],
  ])("when a new host found no daemon at first, with live-restore %j", async (isOn, end) => {
    const driver = newDriver();
    const before = { ...nothing, isOfAnotherBoot: false };
    daemon.answers = { [`${path}/json`]: (response) => response.destroy() };
    const missed = await driver.adopt(launch, before).catch(() => "away");

    daemon.answers = { ...found, "/info": { LiveRestoreEnabled: isOn } };
    const adopted = await driver.adopt(launch, before);

    expect(missed).toBe("away");
    expect(await adopted?.exited).toMatchObject(end);
  });

  test("when its host died before forwarding all of its input", async () => {
    const withInput = { ...launch, spec: { ...spec, stdin: btoa("half and half") } };
    const before = { ...nothing, isOfAnotherBoot: false };
    daemon.answers = {
      ...found,
      [`${path}/kill`]: (response) => response.writeHead(409).end("{}"),
    };

    const adopted = await newDriver().adopt(withInput, before);

    expect((await adopted?.exited)?.lostDetail).toContain("its input was interrupted");
  });

  test("when the machine went down with the host and the daemon", async () => {
    daemon.answers = { ...found, "/info": { LiveRestoreEnabled: true } };

    const before = { ...nothing, isOfAnotherBoot: true };
    const adopted = await newDriver().adopt(launch, before);

    expect((await adopted?.exited)?.lostDetail).toContain("daemon");
  });
});
