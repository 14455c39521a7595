import { spawn } from "node:child_process";
import { once } from "node:events";
import type { Client } from "../../engine/client/client.ts";
import type { World } from "../cli/world.ts";
import { readLogs, WHOLE_LOG } from "../output/read-logs.ts";

/** Attempt 0 is the latest. */
export type PagedOutput = {
  readonly jobId: string;
  readonly attempt: number;
  readonly showsTimes: boolean;
};

const NOT_FOUND = 127;
/** Nobody reads a page in less time, so a pager that exits sooner has not waited for a key. */
const READ_MILLIS_MIN = 200;
const AWAIT_ENTER = "printf '\\nPress Enter to return to nl top'; read -r _";

/** Pipes what `nl logs` prints into `$PAGER`, until the user quits that. Returns an error, or "". */
export async function pageOutput(
  client: Client,
  world: World,
  paged: PagedOutput & { readonly isReadOnly: boolean },
): Promise<string> {
  const { jobId, attempt, showsTimes, isReadOnly } = paged;
  const command = world.env["PAGER"] || (Bun.which("less") === null ? "more" : "less");
  // R shows colours. `$` ends the user's last option, and -+F undoes "quit if one screen".
  const LESS = `${world.env["LESS"] ?? "R"}$ -+F`;
  // LESSSECURE disables the commands of less that open a shell.
  const env = { ...world.env, LESS, ...(isReadOnly && { LESSSECURE: "1" }) };
  const pager = spawn("/bin/sh", ["-c", command], { env, stdio: ["pipe", "inherit", "inherit"] });
  using _ = ignoreInterrupts();
  const stop = new AbortController();
  // The user may quit before the end of the output.
  pager.stdin.on("error", () => stop.abort());
  const write = (text: string | Uint8Array): Promise<void> =>
    new Promise((resolve) => {
      if (stop.signal.aborted) resolve();
      else pager.stdin.write(text, () => resolve());
    });
  const reader: Pick<Client, "getJob" | "readOutput"> = {
    getJob: (...args) => client.getJob(...args),
    readOutput: (request) => client.readOutput(request, stop.signal),
  };
  let writtenAt = Number.NEGATIVE_INFINITY;
  void readLogs(reader, [{ id: jobId, label: "" }], {
    options: { ...WHOLE_LOG, attempt: attempt || null, showsTimes },
    format: "table",
    // A copy would read `interrupted`, whose signal handlers would then outlive the pager.
    world: Object.assign(Object.create(world), {
      err: (text: string) => void write(text),
      target: () => ({ write, truncate: () => false }),
    }),
  }).finally(() => {
    if (!stop.signal.aborted) writtenAt = performance.now();
    pager.stdin.end();
  });
  const [code] = await once(pager, "exit");
  stop.abort();
  if (code === 0 && world.inIsTerminal && performance.now() - writtenAt < READ_MILLIS_MIN)
    await once(spawn("/bin/sh", ["-c", AWAIT_ENTER], { stdio: "inherit" }), "exit");
  return code === NOT_FOUND ? `cannot run the pager "${command}"; set PAGER to another one` : "";
}

/** Ctrl-C in a pager stops its search, and the terminal sends the signal to `nl top` as well. */
function ignoreInterrupts(): Disposable {
  const listeners = process.listeners("SIGINT");
  const ignore = (): void => {};
  process.on("SIGINT", ignore);
  for (const listener of listeners) process.off("SIGINT", listener);
  return {
    [Symbol.dispose]() {
      for (const listener of listeners) process.on("SIGINT", listener);
      process.off("SIGINT", ignore);
    },
  };
}
