import type { CallResult, Client, ExecProgram } from "../../engine/client/client.ts";
import type { World } from "../cli/world.ts";

/** Prefers bash and falls back to sh. */
export const SHELL = ["sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"];

type Wanted = Pick<ExecProgram, "jobId" | "command"> & {
  readonly reads: boolean;
  readonly wantsTerminal: boolean;
};

/** Runs a program inside a job and attaches this command's terminal to it, if there is one. */
export async function runExecSession(
  client: Client,
  world: World,
  { jobId, command, reads, wantsTerminal }: Wanted,
): CallResult<number> {
  const isTerminal = world.inIsTerminal && world.outIsTerminal;
  let changed = (): void => {};
  const terminal: ExecProgram["terminal"] = {
    size: () => ({ columns: world.columns, rows: world.rows }),
    onResize: (listener) => {
      changed = listener;
    },
  };
  const passed = isTerminal ? world.forwardKeys(() => changed()) : null;
  const input = passed?.keys ?? (reads ? world.input() : nothing());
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

/** Empty input, so that a shell loop that reads job ids from standard input keeps them. */
async function* nothing(): AsyncGenerator<Uint8Array> {}
