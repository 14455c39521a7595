import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { afterAwakeMillis } from "../after-millis.ts";
import { EXECUTABLE_PATH, ownExecutable } from "../executable.ts";
import type { CopierRequest } from "./run-copier.ts";

type Call = {
  /** The command line that calls `runCopier`. */
  readonly copier: readonly string[];
  /** The inotify instance, if there is one. */
  readonly inotify: number | null;
  readonly signal?: AbortSignal;
  readonly onProgress?: ((bytes: number) => void) | undefined;
};

/** A file server that has stopped must not hold the job's slot forever. */
const SILENCE_MINUTES_MAX = 5;

/** Runs the copier, and returns its answer. Throws if it fails. */
export async function callCopier(
  request: Omit<CopierRequest, "hasWatch">,
  call: Call,
): Promise<Buffer> {
  const { copier, inotify, signal, onProgress } = call;
  const input = Buffer.from(JSON.stringify({ ...request, hasWatch: inotify !== null }));
  signal?.throwIfAborted();
  const [program = "", ...words] = copier;
  // The build that has replaced this one on disk may expect another request.
  const child = Bun.spawn([program === EXECUTABLE_PATH ? ownExecutable() : program, ...words], {
    cwd: "/",
    env: {},
    stdio: [input, "pipe", "pipe", inotify ?? "ignore"],
    detached: true,
  });
  const failure = Promise.withResolvers<never>();
  const onAbort = (): void => failure.reject(signal?.reason);
  const watch = (): (() => void) =>
    afterAwakeMillis(SILENCE_MINUTES_MAX * 60_000, () =>
      failure.reject(new Error(`${request.here} did not respond for ${SILENCE_MINUTES_MAX} min`)),
    );
  let cancelWatch = watch();
  const read = async (): Promise<Buffer> => {
    let answer = "";
    for await (const line of createInterface({ input: Readable.from(child.stdout) })) {
      cancelWatch();
      cancelWatch = watch();
      if (line.startsWith("=")) answer = line.slice(1);
      else onProgress?.(Number(line));
    }
    if ((await child.exited) === 0) return Buffer.from(answer, "base64");
    const [reason] = (await child.stderr.text()).split("\n");
    throw new Error(cleanLine(reason || `the copier ended with ${child.signalCode}`));
  };
  signal?.addEventListener("abort", onAbort);
  try {
    // A process that waits for a file server may not even exit when it is killed.
    return await Promise.race([read(), failure.promise]);
  } finally {
    signal?.removeEventListener("abort", onAbort);
    cancelWatch();
    child.kill("SIGKILL");
  }
}
