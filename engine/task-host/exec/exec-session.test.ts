import { expect, test } from "bun:test";
import type { AttemptId } from "../../model/ids.ts";
import type { ExecCall } from "../../platform/task-access.ts";
import type { OutputStream, RunningExec } from "../drivers/task-driver.ts";
import { ExecSession } from "./exec-session.ts";

const MIB = 1024 * 1024;

const call = (part: Partial<ExecCall> = {}): ExecCall => ({
  attemptId: "testtesttest.1" as AttemptId,
  programId: "one",
  command: [],
  stop: false,
  columns: 0,
  rows: 0,
  inputOffset: 0,
  input: Buffer.alloc(0),
  inputEnd: false,
  outputOffset: 0,
  waitMillis: 0,
  ...part,
});

function start(part: Partial<ExecCall> = {}, silenceMillis = 60_000) {
  const killed = Promise.withResolvers<void>();
  const exited = Promise.withResolvers<number>();
  const forgotten = Promise.withResolvers<void>();
  const program = new ExecSession(call(part), { onForgotten: forgotten.resolve, silenceMillis });
  const { onOutput } = program.launch(["sh"]);
  const running: RunningExec = {
    exited: exited.promise,
    resize: async () => {},
    kill: async () => killed.resolve(),
  };
  program.run(running);
  const write = (text: string, stream: OutputStream = "stdout") =>
    onOutput(stream, Buffer.from(text));
  return { program, write, exit: exited.resolve, killed: killed.promise, forgotten };
}

const textOf = (output: readonly { readonly data: Uint8Array }[]): string =>
  Buffer.concat(output.map(({ data }) => data)).toString();

test("output is resent until it is acknowledged, followed by the exit code", async () => {
  const { program, write, exit } = start();
  void write("one ");
  void write("two", "stderr");
  exit(3);
  await Bun.sleep(0);

  const first = await program.exchange(call());
  const again = await program.exchange(call({ outputOffset: 2 }));
  const last = await program.exchange(call({ outputOffset: 7 }));

  expect(textOf(first.output)).toBe("one two");
  expect(textOf(again.output)).toBe("e two");
  expect(again.output.map(({ stream }) => stream)).toEqual([1, 2]);
  expect([first.exitCode, again.exitCode]).toEqual([undefined, undefined]);
  expect(last).toMatchObject({ output: [], exitCode: 3 });
});

test("a waiting call returns with the next byte", async () => {
  const { program, write } = start();

  const waiting = program.exchange(call({ waitMillis: 2_000 }));
  void write("x");

  expect(textOf((await waiting).output)).toBe("x");
});

test("a command blocks on a slow client", async () => {
  const { program, write } = start();
  let hasCapacity = false;
  const drained = Promise.resolve(write("x".repeat(MIB))).then(() => {
    hasCapacity = true;
  });

  await program.exchange(call());
  expect(hasCapacity).toBe(false);
  await program.exchange(call({ outputOffset: 10 }));

  await drained;
  expect(hasCapacity).toBe(true);
});

test("a terminal never blocks, and reports dropped output", async () => {
  const { program, write } = start({ columns: 80, rows: 24 });
  for (let i = 0; i < 9; i++) void write("x".repeat(MIB));

  let [outputOffset, end] = [0, ""];
  while (!end.endsWith("bytes dropped]\r\n")) {
    const { output } = await program.exchange(call({ outputOffset }));
    end = textOf(output);
    outputOffset += end.length;
  }

  expect(end).toContain(`${MIB} bytes`);
  expect(outputOffset).toBeLessThan(8 * MIB + 100);
});

test("a command is killed when its client disconnects", async () => {
  const { killed, forgotten } = start({}, 10);

  await killed;
  await forgotten.promise;
});

test("output of an abandoned command blocks no writer", async () => {
  const { program, write } = start();
  program.close();

  expect([write("x".repeat(MIB)), write("x".repeat(MIB))]).toEqual([undefined, undefined]);
});

test("all blocked writers share one promise", () => {
  const { write } = start({ columns: 80, rows: 24 });

  const [first, second] = [write("x".repeat(MIB)), write("x")];

  expect(first).toBeInstanceOf(Promise);
  expect(second).toBe(first);
});

test("a failure to kill an abandoned command is ignored", async () => {
  const { program } = start();
  const kill = async () => {
    throw new Error("too many open files");
  };
  program.run({ exited: new Promise(() => {}), resize: async () => {}, kill });
  const failed: unknown[] = [];
  const note = (error: unknown) => failed.push(error);
  process.on("unhandledRejection", note);

  program.close();
  await Bun.sleep(0);

  process.off("unhandledRejection", note);
  expect(failed).toEqual([]);
});
