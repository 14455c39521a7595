import { expect, test } from "bun:test";
import { PassThrough } from "node:stream";
import type Dockerode from "dockerode";
import { openInContainer } from "./exec.ts";

test("repeated errors on a terminal connection do not crash the host", async () => {
  const stream = new PassThrough();
  const exec = {
    start: async () => stream,
    resize: async () => undefined,
    inspect: async () => ({ Running: false, ExitCode: 137 }),
  };
  const container = { exec: async () => exec } as unknown as Dockerode.Container;
  const opened = await openInContainer(container, {
    command: ["sh"],
    terminal: { columns: 80, rows: 24 },
    stdin: new ReadableStream(),
    onOutput: () => undefined,
  });
  if (!opened.ok) throw new Error(opened.error);

  stream.emit("error", new Error("the daemon restarts"));
  stream.emit("error", new Error("the daemon has gone"));

  expect(await opened.value.exited).toBe(137);
});

test("kills a command that the daemon had not yet started", async () => {
  await using command = Bun.spawn(["sleep", "1000"]);
  const states = [
    { Running: false, ExitCode: null, Pid: 0 },
    { Running: true, ExitCode: null, Pid: 0 },
    { Running: true, ExitCode: null, Pid: command.pid },
  ];
  const exec = {
    start: async () => new PassThrough(),
    inspect: async () => states.shift() ?? { Running: false, ExitCode: 137 },
  };
  // The path of every cgroup contains this id.
  const container = { id: "/", exec: async () => exec } as unknown as Dockerode.Container;
  const launch = { command: ["sleep"], terminal: null, onOutput: () => undefined };
  const opened = await openInContainer(container, { ...launch, stdin: new ReadableStream() });
  if (!opened.ok) throw new Error(opened.error);

  await opened.value.kill();

  command.kill("SIGTERM");
  expect(await command.exited).toBe(137);
});
