import { cleanLine } from "../lib/text/clean-text.ts";
import { type DeliveryError, temporaryError } from "../platform/notifier.ts";

type RunOptions = {
  readonly timeoutMillis: number;
  readonly capturesStderr: boolean;
};

const STDERR_LENGTH_MAX = 1_000;
/** A background process of the command can keep standard error open after the command exits. */
const STDERR_WAIT_MILLIS = 500;

/** Runs the node's notification command with `body` on its standard input. Null on success. */
export async function runCommand(
  command: string,
  body: string,
  { timeoutMillis, capturesStderr }: RunOptions,
): Promise<DeliveryError | null> {
  const signal = AbortSignal.timeout(timeoutMillis);
  const child = Bun.spawn(["sh", "-c", command], {
    stdin: new Blob([body]),
    stdout: "ignore",
    stderr: capturesStderr ? "pipe" : "ignore",
    signal,
    // A command that ignored SIGTERM would block all later notifications of its user.
    killSignal: "SIGKILL",
  });
  let stderr = "";
  const reading = (async () => {
    for await (const text of child.stderr?.pipeThrough(new TextDecoderStream()) ?? []) {
      stderr = (stderr + text).slice(-STDERR_LENGTH_MAX);
    }
  })().catch(() => undefined);
  const code = await child.exited;
  if (code === 0) return null;
  const outcome = signal.aborted ? "timed out" : `exited with code ${code}`;
  await Promise.race([reading, Bun.sleep(STDERR_WAIT_MILLIS)]);
  const error = temporaryError(`the notification command ${outcome}`);
  return { ...error, stderr: cleanLine(stderr.trim()) };
}
