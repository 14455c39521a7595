import type { CallResult, Client, ExecProgram } from "../../engine/client/client.ts";
import { switchFlag } from "../cli/args.ts";
import type { World } from "../cli/world.ts";

/** Prefers bash and falls back to sh. */
export const SHELL = ["sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"];

export const TERMINAL_ARGS = {
  interactive: switchFlag("Attach standard input (default on a terminal)", "i"),
  tty: switchFlag("Allocate a pseudo-terminal (default on a terminal)", "t"),
};

type Wanted = Pick<ExecProgram, "jobId" | "command"> & {
  readonly reads: boolean;
  readonly wantsTerminal: boolean;
  /** The input of a program that does not read this command's. */
  readonly storedInput?: Uint8Array;
};

/** Runs a program inside a job and attaches this command's terminal to it, if there is one. */
export async function runExecSession(
  client: Client,
  world: World,
  { jobId, command, reads, wantsTerminal, storedInput = new Uint8Array() }: Wanted,
): CallResult<number> {
  const usesStored = !reads && storedInput.length > 0;
  const isTerminal = world.inIsTerminal && world.outIsTerminal && !usesStored;
  let changed = (): void => {};
  const terminal: ExecProgram["terminal"] = {
    size: () => ({ columns: world.columns, rows: world.rows }),
    onResize: (listener) => {
      changed = listener;
    },
  };
  const passed = isTerminal ? world.forwardKeys(() => changed()) : null;
  const input = passed?.keys ?? (reads ? world.input() : fixedInput(storedInput));
  try {
    return await client.runProgram({
      jobId,
      command,
      input,
      signal: world.interrupted,
      terminal: isTerminal || wantsTerminal ? terminal : null,
      onOutput: (stream, data) => world.target(stream).write(data),
    });
  } finally {
    passed?.giveBack();
  }
}

/** Leaves standard input unread, so that a shell loop that reads job ids from it keeps them. */
async function* fixedInput(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  if (bytes.length > 0) yield bytes;
}
