import { expect, test } from "bun:test";
import { ok } from "../../lib/result.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { RunningExec } from "../drivers/task-driver.ts";
import { ExecSessions } from "./exec-sessions.ts";

const call = (programId: string, command: readonly string[] = []) => ({
  attemptId: "testtesttest.1" as AttemptId,
  programId,
  command,
  stop: false,
  columns: 0,
  rows: 0,
  inputOffset: 0,
  input: Buffer.alloc(0),
  inputEnd: false,
  outputOffset: 0,
  waitMillis: 2_000,
});

const running = (exited: Promise<number>) => async () =>
  ok<RunningExec>({ exited, resize: async () => {}, kill: async () => {} });

test("finished sessions do not count towards the limit", async () => {
  const programs = new ExecSessions();

  for (let i = 0; i < 200; i++) {
    const ran = await programs.exchange(call(`${i}`, ["true"]), running(Promise.resolve(0)));
    expect(ran).toMatchObject({ ok: true, value: { exitCode: 0 } });
  }
});

test("a session that cannot start is rejected and not kept", async () => {
  const programs = new ExecSessions();
  const open = async () => {
    throw new Error("no space left on device");
  };

  const begun = await programs.exchange(call("one", ["sh"]), open);
  const again = await programs.exchange(call("one"), open);

  expect(begun).toMatchObject({ ok: false, error: { detail: "Error: no space left on device" } });
  expect(again).toMatchObject({ ok: false, error: { kind: "refused" } });
});
