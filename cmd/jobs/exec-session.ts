import type { Answer, Client, ProgramBeside } from "../../engine/client/client.ts";
import type { World } from "../cli/world.ts";

/** The better one, where there are two. */
export const SHELL = ["sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"];

type Wanted = Pick<ProgramBeside, "jobId" | "command"> & {
  readonly reads: boolean;
  readonly wantsTerminal: boolean;
};

/** Runs a program beside a job; where this command has a terminal, the program has it meanwhile. */
export async function runExecSession(
  client: Client,
  world: World,
  { jobId, command, reads, wantsTerminal }: Wanted,
): Answer<number> {
  const isTerminal = world.inIsTerminal && world.outIsTerminal;
  let changed = (): void => {};
  const terminal: ProgramBeside["terminal"] = {
    size: () => ({ columns: world.columns, rows: world.rows }),
    onResize: (tell) => {
      changed = tell;
    },
  };
  const passed = isTerminal ? world.passKeysOn(() => changed()) : null;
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

/** A loop over a list of jobs reads that list itself. */
async function* nothing(): AsyncGenerator<Uint8Array> {}
