import {
  type ExchangeRequest,
  type ExchangeResponse,
  ProgramsService,
} from "../../../proto/gen/nl/v1/programs.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { ok } from "../../lib/result.ts";
import { EMPTY_EXEC_REQUEST } from "../../model/wire/empty-exec-request.ts";
import { cancelWith } from "../cancel-with.ts";
import type { CallResult, ExecProgram } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

/** Length of one poll. The node stops the command after 60 s without a poll. */
const WAIT_MILLIS = 2_000;
const CHUNK_BYTES = 256 * 1024;
const PROGRAM_ID_BYTES = 8;

/**
 * Runs a command in a job's sandbox and returns its exit code. Input and output pass through any
 * available node. Throws if reading `input` throws.
 */
export async function runExec(calls: UnaryCalls, program: ExecProgram): CallResult<number> {
  const programId = crypto.getRandomValues(new Uint8Array(PROGRAM_ID_BYTES)).toHex();
  const { jobId, terminal } = program;
  const exchange = (request: Partial<ExchangeRequest>) => {
    const size = terminal?.size() ?? {};
    const message = { ...EMPTY_EXEC_REQUEST, jobId, programId, ...size, ...request };
    return calls.call(ProgramsService.exchange, message);
  };
  const begun = await exchange({ command: [...program.command] });
  if (!begun.ok) return begun;
  const { attempt } = begun.value;
  const ended = new AbortController();
  const stop = (): void => void exchange({ attempt, stop: true });
  const letGo = cancelWith(program.signal, { cancel: stop });
  terminal?.onResize(() => void exchange({ attempt }));
  const unreadable = new AbortController();
  type(program, ended.signal, (chunk) => exchange({ ...chunk, attempt })).catch((cause) => {
    unreadable.abort(cause);
    stop();
  });
  try {
    for (let outputOffset = 0; ;) {
      const update = await exchange({ attempt, outputOffset, waitMillis: WAIT_MILLIS });
      unreadable.signal.throwIfAborted();
      if (!update.ok) return update;
      for (const { stream, data } of update.value.output) {
        await program.onOutput(stream === 2 ? "stderr" : "stdout", data);
        outputOffset += data.length;
      }
      if (update.value.exitCode !== undefined) return ok(update.value.exitCode);
    }
  } finally {
    ended.abort();
    letGo();
  }
}

type Typing = Pick<ExchangeRequest, "inputOffset" | "input" | "inputEnd">;

/** Resends each chunk until it is accepted, because the command may read slowly. */
async function type(
  { input }: ExecProgram,
  ended: AbortSignal,
  send: (chunk: Typing) => CallResult<ExchangeResponse>,
): Promise<void> {
  let inputOffset = 0;
  const sendAll = async (bytes: Uint8Array, inputEnd: boolean): Promise<boolean> => {
    let rest = bytes;
    do {
      const chunk = asBuffer(rest.subarray(0, CHUNK_BYTES));
      const isLast = inputEnd && chunk.length === rest.length;
      const taken = await send({ inputOffset, input: chunk, inputEnd: isLast });
      if (!taken.ok || taken.value.inputClosed || ended.aborted) return false;
      rest = rest.subarray(taken.value.inputOffset - inputOffset);
      inputOffset = taken.value.inputOffset;
    } while (rest.length > 0);
    return true;
  };
  for await (const bytes of input) if (!(await sendAll(bytes, false))) return;
  await sendAll(new Uint8Array(), true);
}
