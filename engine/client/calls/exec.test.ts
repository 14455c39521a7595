import { expect, test } from "bun:test";
import type { ExchangeRequest } from "../../../proto/gen/nl/v1/programs.ts";
import { ok } from "../../lib/result.ts";
import type { UnaryCalls } from "../unary-calls.ts";
import { runExec } from "./exec.ts";

test("stops the command if the caller aborts while it is starting", async () => {
  const givesUp = new AbortController();
  let exitCode: number | undefined;
  const call = async (_rpc: unknown, { command, stop }: ExchangeRequest) => {
    if (command.length > 0) givesUp.abort();
    if (stop) exitCode = 137;
    await Bun.sleep(0);
    return ok({ attempt: 1, inputOffset: 0, inputClosed: true, output: [], exitCode });
  };

  const ended = await runExec({ call } as unknown as UnaryCalls, {
    jobId: "testtesttest",
    command: ["sleep", "1000"],
    terminal: null,
    signal: givesUp.signal,
    input: new ReadableStream<Uint8Array>(),
    onOutput: () => {},
  });

  expect(ended).toEqual(ok(137));
});
