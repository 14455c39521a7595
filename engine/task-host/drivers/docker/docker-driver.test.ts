import { afterEach, beforeEach, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { join } from "node:path";
import type { TaskLaunch } from "../task-driver.ts";
import { containerName, type containerOptions } from "./container.ts";
import { DockerDriver } from "./docker-driver.ts";
import { chunk, linkArchive, reportChunk } from "./testing/daemon-formats.ts";
import {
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

test.each([
  ["is to make the container", {}],
  ["is to describe it", created],
  ["is to attach to it", { ...created, ...inspected }],
])("an aborted start returns although the daemon hangs when it %s", async (_when, known) => {
  daemon.answers = known;
  const stop = new AbortController();

  const starting = newDriver().start(launch, {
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
  daemon.answers = {};
  const stop = new AbortController();
  const withGpus = { ...launch, env, spec: { ...spec, gpus: "2", env } };

  const starting = newDriver().start(withGpus, {
    mayStart: () => true,
    signal: stop.signal,
  });
  const received = (await daemon.wanted.promise) as ReturnType<typeof containerOptions>;
  stop.abort();
  await starting;

  expect(received.HostConfig?.DeviceRequests).toEqual([{ ...request, Capabilities: [["gpu"]] }]);
  expect(received.Env?.filter((line) => line.startsWith("CUDA_"))).toEqual(visible);
});

test("a sweep fails while a daemon that was used cannot be found, so that it is repeated", async () => {
  process.env["DOCKER_HOST"] = "unknown://daemon";
  const sweep = () => newDriver().sweep(() => false);
  await sweep();

  writeFileSync(join(daemon.directory, "hosts"), "");

  await expect(sweep()).rejects.toThrow("DOCKER_HOST");
});

test("a queued start is aborted immediately", async () => {
  daemon.answers = {};
  const driver = newDriver();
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
  daemon.answers = { ...created, ...inspected };
  const env = { PASSWORD: "swordfish" };
  const secretive = { ...launch, env, spec: { ...spec, command: ["login", "swordfish"] } };

  const stop = new AbortController();
  const driver = newDriver();
  const starting = driver.start(secretive, { mayStart: () => false, signal: stop.signal });
  await daemon.wanted.promise;
  stop.abort();
  await starting;

  expect(daemon.requested).toContain(`POST /containers/create?name=${containerName(launch)}`);
  expect(daemon.requested.join("\n")).not.toContain("swordfish");
});

test("a job without an image runs in the node's default image", async () => {
  const defaultImage = "registry.local/tools:7";
  daemon.answers = { ...created, [`/images/${defaultImage}/json`]: { Id: "sha256:7", Config: {} } };
  const driver = new DockerDriver({
    hostKey: "test",
    directory: daemon.directory,
    settings: { defaultImage },
  });
  const stop = new AbortController();

  const starting = driver.start(launch, { mayStart: () => true, signal: stop.signal });

  expect(await daemon.wanted.promise).toMatchObject({ Image: defaultImage });
  stop.abort();
  await starting;
});

test("an image's defaults are those of its containers, even if its description is empty", async () => {
  const Config = { Entrypoint: ["env", "A=1"], User: "1000:1000", WorkingDir: "/etc" };
  daemon.answers = { "/containers/defaults/json": { Config } };
  const stop = new AbortController();
  const gate = { mayStart: () => true, signal: stop.signal };

  const starting = newDriver().start(launch, gate);

  expect(await daemon.wanted.promise).toMatchObject({ User: "1000:1000", WorkingDir: "/etc" });
  expect(daemon.requested).toContain("DELETE /containers/defaults?force=true&v=true");
  stop.abort();
  await starting;
});

test.each([
  ["is a link to itself", linkArchive("passwd")],
  ["has no end", Buffer.alloc(3_000_000)],
])("an image is rejected when its /etc/passwd %s", async (_what, archive) => {
  const answer = (response: ServerResponse) => response.end(archive);
  daemon.answers = { ...created, ...inspected, "/containers/one/archive": answer };

  const started = await newDriver().start(launch, {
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
  daemon.answers = {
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

  const started = await newDriver().start({ ...launch, onOutput }, gate);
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
  daemon.answers = {
    ...created,
    "/containers/one/json": { Config: { User }, HostConfig, State },
    "/containers/one/attach": (response) => response.end(),
    "/containers/one/start": (response) => response.writeHead(204).end(),
    "/containers/one/wait": {},
    "/events": (response) =>
      response.req.url?.includes("oom") ? response.end(events) : response.flushHeaders(),
  };
  const gate = { mayStart: () => true, signal: new AbortController().signal };

  const started = await newDriver().start(launch, gate);

  expect(started.ok && (await started.value.exited)).toMatchObject({ exitCode: 137, oomKilled });
});

test("large output is not duplicated when a busy daemon reports the exit late", async () => {
  const exit = Promise.withResolvers<void>();
  const State = { Running: false, ExitCode: 0, OOMKilled: false };
  const last = chunk(`${"x".repeat(199)}\n`);
  daemon.answers = {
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

  const started = await newDriver().start({ ...launch, onOutput }, gate);
  if (!started.ok) throw new Error(started.error.detail);
  setTimeout(exit.resolve, 1_500);
  await started.value.exited;

  expect(bytes).toBe(100 * 200);
});

const loss = (text: string): unknown => expect.stringContaining(text);

test.each([
  ["has it all", 4, "32m", "8+0", { written: "two\n", outputLoss: "" }],
  ["lacks a write", 4, "32m", "9+0", { written: "two\n", outputLoss: loss("printed 9 bytes") }],
  ["lacks an error", 4, "32m", "8+1", { written: "two\n", outputLoss: loss("delivered 8") }],
  ["lacks its start", 1_400, "32m", "1404+0", { written: "", outputLoss: loss("delivered 1400") }],
  ["lacks its end", 4, "32m", "", { written: "two\n", outputLoss: loss("size") }],
  ["is too small", 1e6, "1m", "1000009+0", { written: "live\n", outputLoss: loss("1000009") }],
  ["is not needed", 1e6, "1m", "1000005+0", { written: "live\n", outputLoss: "" }],
])("a new host continues the output if the log %s", async (_what, stdout, size, sizes, end) => {
  const State = { Running: false, Status: "exited", ExitCode: 0, OOMKilled: false };
  const path = `/containers/${containerName(launch)}`;
  const HostConfig = { LogConfig: { Config: { "max-size": size } } };
  const report = reportChunk(launch.attemptId, sizes);
  daemon.answers = {
    [`${path}/json`]: { Config: { Labels: { "nl.fence": "1" } }, State, HostConfig },
    [`${path}/wait`]: {},
    [`${path}/attach`]: (response) => response.end(Buffer.concat([chunk("live\n"), report])),
    [`${path}/logs`]: (response) => response.end(Buffer.concat([chunk("one\ntwo\n"), report])),
  };
  let written = "";
  const onOutput: TaskLaunch["onOutput"] = (_stream, bytes) => {
    written += Buffer.from(bytes).toString();
  };
  const before = { delivered: { stdout, stderr: 0 }, isOfAnotherBoot: false };

  const driver = newDriver();
  const adopted = await driver.adopt({ ...launch, onOutput }, before);

  const exit = await adopted?.exited;
  expect<unknown>({ written, outputLoss: exit?.outputLoss }).toEqual(end);
});
