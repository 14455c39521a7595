import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { tryParseJson } from "../../../engine/lib/text/try-parse-json.ts";
import { isSshDestination } from "../../../engine/model/node/ssh-destination.ts";
import { createWaitLimit } from "../../cli/input/wait-timeout.ts";
import { nlFailure } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import { MESSAGE_PREFIX, type Replies, type Requests } from "./messages.ts";

const ERROR_CHARACTERS_MAX = 2_000;
/** Longer than a node may take to stop and start, or a binary to be tested. */
const REPLY_MILLIS = 300_000;
const EXIT_WAIT_MILLIS = 5_000;
/** The exit code with which ssh reports its own errors. */
const SSH_FAILED = 255;

/** Ctrl-C reaches ssh too, but the session is needed to undo a join. */
const SSH = ["-c", 'trap "" INT; exec ssh "$@"', "ssh"];

/** As for scp, settings that are meant for interactive logins are off. */
const OPTIONS = [
  "RemoteCommand=none",
  "ClearAllForwardings=yes",
  "ServerAliveInterval=10",
  "ServerAliveCountMax=3",
].flatMap((option) => ["-o", option]);

export function checkDestination(text: string): void {
  // ssh would take HOST:PORT for a name. An IPv6 address has more than one colon.
  if (/^(?:[\w.@+-]+|(?:[\w.@+-]+@)?\[[\da-f:]+\]):\d+$/i.test(text)) {
    throw new UsageError(`"${text}" is not a host`, `to specify a port, use ssh://${text}`);
  }
  if (isSshDestination(text)) return;
  throw new UsageError(
    `"${text}" is not a host`,
    "use [USER@]HOST, ssh://[USER@]HOST:PORT, or a name from your SSH configuration",
  );
}

/** A shell on a host, through the system's ssh. Everything it gets travels on standard input. */
export class SshSession {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string>;
  readonly #closed: Promise<number | null>;
  /** The end of what ssh and the host have printed since the last reply. */
  #errors = "";

  constructor(destination: string, { env }: Pick<World, "env">) {
    this.#child = spawn("sh", [...SSH, "-T", ...OPTIONS, "--", destination, "sh"], { env });
    const { stdin, stdout, stderr } = this.#child;
    this.#lines = createInterface({ input: stdout })[Symbol.asyncIterator]();
    // A failed write is reported by the `receive` that follows, which knows the reason.
    stdin.on("error", () => {});
    stderr.setEncoding("utf8").on("data", (text: string) => this.#remember(text));
    this.#closed = new Promise((resolve) => {
      this.#child.once("error", () => resolve(SSH_FAILED));
      this.#child.once("close", resolve);
      // A master connection that ssh leaves in the background keeps the pipes open.
      this.#child.once("exit", (code) => setTimeout(resolve, 500, code).unref());
    });
  }

  /** Resolves when the data has been passed on; false if the connection has ended. */
  write(data: string | Uint8Array): Promise<boolean> {
    const written = new Promise<boolean>((resolve) => {
      this.#child.stdin.write(data, (error) => resolve(!error));
    });
    return Promise.race([written, this.#closed.then(() => false)]);
  }

  async send<K extends keyof Requests>(kind: K, request: Requests[K]): Promise<void> {
    await this.write(`${JSON.stringify({ kind, ...request })}\n`);
  }

  /** The next reply. If the session ends instead, throws what the host or ssh printed. */
  async receive<K extends keyof Replies>(kind: K): Promise<Replies[K]> {
    for (;;) {
      const next = await Promise.race([this.#lines.next(), this.#closed.then(() => null)]);
      if (next === null || next.done === true) throw this.#failure(await this.#closed);
      if (!next.value.startsWith(MESSAGE_PREFIX)) {
        // A login that is denied, as root's on cloud images, may print why on standard output.
        this.#remember(`${next.value}\n`);
        continue;
      }
      const reply = Object(tryParseJson(next.value.slice(MESSAGE_PREFIX.length)));
      if (reply.kind !== kind) throw nlFailure("refused", "the host sent an unexpected reply");
      this.#errors = "";
      return reply;
    }
  }

  /** Like `receive`, for a reply of a binary that may hang. After a timeout, only ending is left. */
  async receiveInTime<K extends keyof Replies>(
    kind: K,
    limitMillis = REPLY_MILLIS,
  ): Promise<Replies[K]> {
    const reply = await createWaitLimit(AbortSignal.timeout(limitMillis)).within(
      this.receive(kind),
    );
    if (reply !== null) return reply;
    throw nlFailure("timed_out", `nl on the host has not responded for ${limitMillis / 1_000} s`);
  }

  /** Ends the input, and waits for the shell. Returns whether it succeeded within the limit. */
  async finish(limitMillis: number): Promise<boolean> {
    this.#child.stdin.end();
    return (await createWaitLimit(AbortSignal.timeout(limitMillis)).within(this.#closed)) === 0;
  }

  /** Lets the host clean up, which it does at the end of its input. */
  async close(): Promise<void> {
    this.#child.stdin.end();
    const limit = setTimeout(() => this.#child.kill(), EXIT_WAIT_MILLIS);
    await this.#closed;
    clearTimeout(limit);
    this.#child.stdout.destroy();
    this.#child.stderr.destroy();
  }

  #remember(text: string): void {
    this.#errors = (this.#errors + text).slice(-ERROR_CHARACTERS_MAX);
  }

  #failure(code: number | null): Error {
    const lines = this.#errors.split(/[\r\n]+/).map((line) => cleanLine(line).trim());
    const hint = lines.findLast((line) => line.startsWith("hint: "))?.slice("hint: ".length);
    const reason = lines
      .filter((line) => line !== "" && !/^(?:hint|code): |^@+$/.test(line))
      .map((line) => line.replace(/^error: /, ""))
      .join("; ");
    const isLost = code === SSH_FAILED || code === null;
    const fallback = isLost ? "the connection was lost" : `the host's shell exited with ${code}`;
    return nlFailure(isLost ? "unreachable" : "refused", reason || fallback, hint);
  }
}
