import { createHmac } from "node:crypto";
import { cleanLine } from "../lib/clean-text.ts";
import { ok, type Result } from "../lib/result.ts";
import type { UnixMillis } from "../model/ids.ts";
import { mayNotify, type NotificationSettings } from "../model/notification-settings.ts";
import type { EndedJob } from "../model/notification-subject.ts";
import type { Message, Notifier, SealedSecret } from "../platform/notifier.ts";

const ANSWER_MILLIS = 10_000;

type NotificationOptions = {
  readonly settings: () => NotificationSettings;
  /** Returns the value of a secret. An error is one sentence. */
  readonly open: (secret: SealedSecret) => Promise<Result<Uint8Array, string>>;
  readonly now: () => UnixMillis;
};

export class NotificationSender implements Notifier {
  readonly #options: NotificationOptions;

  constructor(options: NotificationOptions) {
    this.#options = options;
  }

  send(message: Message, done: (problem: string | null) => void): void {
    this.#send(message).then(done, (cause) => done(waitReason(cause)));
  }

  async #send(message: Message): Promise<string | null> {
    const settings = this.#options.settings();
    const url = mayNotify(message.to, settings);
    if (!url.ok) return url.error;
    const body = bodyOf(message);
    if (url.value === null) return runCommand(settings.command ?? "", body);
    const signature = await this.#sign(message, body);
    if (!signature.ok) return signature.error;
    const headers = { "content-type": "application/json", ...signature.value };
    const response = await fetch(url.value, {
      method: "POST",
      body,
      headers,
      redirect: "manual",
      signal: AbortSignal.timeout(ANSWER_MILLIS),
    });
    await response.body?.cancel();
    return response.ok ? null : `the webhook returned status ${response.status}`;
  }

  async #sign({ secret }: Message, body: string): Promise<Result<Signature, string>> {
    if (secret === null) return ok({});
    const value = await this.#options.open(secret);
    if (!value.ok) return value;
    const timestamp = `${this.#options.now()}`;
    const digest = createHmac("sha256", value.value).update(`${timestamp}.${body}`).digest("hex");
    return ok({ "nl-timestamp": timestamp, "nl-signature": `sha256=${digest}` });
  }
}

/** The signature headers of a webhook. */
type Signature = Readonly<Record<string, string>>;

const bodyOf = ({ cluster, jobs }: Message): string =>
  JSON.stringify({
    api: "v1",
    event: "jobs.ended",
    cluster,
    text: textOf(cluster, jobs),
    jobs: jobs.map((job) => ({
      ...job,
      submittedAt: timeOf(job.submittedAt),
      finishedAt: job.finishedAt === null ? null : timeOf(job.finishedAt),
    })),
  });

/** Chat users read at most one screen. */
const LINES_MAX = 10;

/** The text that chat services display. They accept any JSON that has this field. */
function textOf(cluster: string, jobs: readonly EndedJob[]): string {
  const lines = jobs.slice(0, LINES_MAX).map(({ id, name, state, exitCode, detail }) => {
    const why = detail === "" && exitCode !== null ? `exit code ${exitCode}` : detail;
    return `${name || "job"} (${id}) ${state}${why === "" ? "" : `: ${why}`}`;
  });
  const more = jobs.length - lines.length;
  const all = more === 0 ? lines : [...lines, `and ${more} more`];
  return all.map((line) => `${cluster}: ${asPlainText(line)}`).join("\n");
}

/**
 * Chats act on `<!here>`, `@channel` and `[text](url)`, and a job's name may contain any of them. A
 * zero-width space breaks the markup; backslashes would show in chats without Markdown.
 */
const asPlainText = (line: string): string =>
  cleanLine(line)
    .replaceAll(/[<>]/g, "'")
    .replaceAll(/@|\](?=\s*\()/g, "$&\u200b");

const timeOf = (millis: number): string => new Date(millis).toISOString();

async function runCommand(command: string, body: string): Promise<string | null> {
  const child = Bun.spawn(["sh", "-c", command], {
    stdin: new Blob([body]),
    stdout: "ignore",
    stderr: "ignore",
    timeout: ANSWER_MILLIS,
  });
  const code = await child.exited;
  return code === 0 ? null : `the notification command exited with code ${code}`;
}

/** Omits the URL, which may contain a token. */
function waitReason(cause: unknown): string {
  const isTimeout = cause instanceof Error && cause.name === "TimeoutError";
  if (isTimeout) return "the webhook timed out";
  const code = cause instanceof Error && "code" in cause ? `: ${String(cause.code)}` : "";
  return `cannot connect to the webhook${code}`;
}
