import { hostname } from "node:os";
import { cleanLine } from "../../lib/text/clean-text.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { privateName } from "../../model/notes/private-names.ts";
import { afterAwakeMillis } from "../after-millis.ts";
import type { TaskAccount } from "../drivers/task-driver.ts";
import type { TaskOutput } from "../output/task-output.ts";
import { withSender } from "./sender.ts";

type Ended = {
  readonly spec: JobSpec;
  readonly account: TaskAccount | undefined;
  readonly output: TaskOutput;
  readonly wasStopped: boolean;
};

type Mailer = {
  /** Null if the machine has none. */
  readonly sendmail: string | null;
  /** How long `sendmail` may delay the end of the attempt. */
  readonly limitMillis: number;
};

const LIMIT_MILLIS = 30_000;
/** The node may be shutting down. */
const STOPPED_LIMIT_MILLIS = 5_000;
/** A line of a message has at most 998 bytes (RFC 5322 §2.1.1). */
const HEADER_BYTES_MAX = 998;
const ERROR_LENGTH_MAX = 200;
const ADDRESS = /^\w[\w@.+%!=-]*$/;

/** Sends the stored output of a finished task as cron does. Returns a note, or an empty string. */
export async function mailOutput(ended: Ended, mailer?: Mailer): Promise<string> {
  const { account, output } = ended;
  if (ended.spec.mailto === "" || account === undefined || output.totalBytes === 0) return "";
  const spec = withSender(ended.spec, account.name);
  const { sendmail, limitMillis } = mailer ?? machineMailer(ended);
  if (sendmail === null) return "";
  let [error, isWritten] = ["", false];
  const started = await account.run({
    command: [sendmail, ...sendmailArguments(spec)],
    stdin: messageOf(headersOf(spec, account), output, () => {
      isWritten = true;
    }),
    onOutput: (_, bytes) => {
      error = `${error}${Buffer.from(bytes)}`.slice(0, ERROR_LENGTH_MAX);
    },
  });
  if (!started.ok) return notMailed(started.error);
  const timeout = Promise.withResolvers<null>();
  const cancelTimeout = afterAwakeMillis(limitMillis, () => timeout.resolve(null));
  const code = await Promise.race([started.value.exited, timeout.promise]);
  cancelTimeout();
  if (code === 0) return "";
  // Every viewer reads the note, and the text can name the recipients or a login.
  const reason = error.trim() === "" ? "" : ` ${privateName(`(${cleanLine(error.trim())})`)}`;
  if (code !== null) return notMailed(`sendmail exited with ${code}${reason}`);
  const slow = `after ${limitMillis / 1000} s`;
  if (isWritten) return `the output may not have been mailed: sendmail was still running ${slow}`;
  // The stored output is about to move, and sendmail would send a part of it as the whole.
  await started.value.kill();
  return notMailed(`sendmail had not read it ${slow}`);
}

/** The start of a mail, and then the command that sends it. Empty if the job gets no mail. */
export function mailWords(job: JobSpec, account: Pick<TaskAccount, "name">): readonly string[] {
  const spec = withSender(job, account.name);
  const sendmail = spec.mailto === "" ? null : findSendmail();
  return sendmail === null ? [] : [headersOf(spec, account), sendmail, ...sendmailArguments(spec)];
}

/** Cron's own path comes first. */
export const findSendmail = (): string | null =>
  Bun.which("/usr/sbin/sendmail") ?? Bun.which("sendmail");

const machineMailer = ({ wasStopped }: Ended): Mailer => ({
  sendmail: findSendmail(),
  limitMillis: wasStopped ? STOPPED_LIMIT_MILLIS : LIMIT_MILLIS,
});

const notMailed = (reason: string): string => `the output was not mailed: ${reason}`;

/** Validation ensures that no address looks like an option. `-i` keeps a line with only a dot. */
function sendmailArguments({ mailto, env }: JobSpec): readonly string[] {
  const sender = env["MAILFROM"] ?? "";
  const from = ADDRESS.test(sender) ? ["-f", sender] : [];
  return ["-FCronDaemon", "-i", "-B8BITMIME", "-oem", ...from, ...addressesOf(mailto)];
}

const addressesOf = (mailto: string): readonly string[] => mailto.split(/[ ,]+/);

async function* messageOf(
  headers: string,
  output: TaskOutput,
  onEnd: () => void,
): AsyncGenerator<Uint8Array> {
  yield Buffer.from(headers);
  const { signal } = new AbortController();
  const request = { offset: 0, tailBytes: 0, follow: false, holds: false, signal };
  for await (const { skippedBytes, data } of output.read(request)) {
    if (skippedBytes > 0) yield Buffer.from(`\n[nl: ${skippedBytes} bytes were not kept]\n`);
    if (data.length > 0) yield data;
  }
  onEnd();
}

function headersOf({ mailto, env, command }: JobSpec, account: Pick<TaskAccount, "name">): string {
  const [host] = hostname().split(".");
  const isShellLine = command.length === 3 && /^-e?c$/.test(command[1] ?? "");
  const headers = [
    `From: ${env["MAILFROM"] || "root"} (Cron Daemon)`,
    `To: ${addressesOf(mailto).join(",")}`,
    `Subject: Cron <${account.name}@${host}> ${isShellLine ? command[2] : command.join(" ")}`,
    "MIME-Version: 1.0",
    `Content-Type: ${env["CONTENT_TYPE"] || "text/plain; charset=UTF-8"}`,
    `Content-Transfer-Encoding: ${env["CONTENT_TRANSFER_ENCODING"] || "8bit"}`,
    "Auto-Submitted: auto-generated",
  ];
  return `${headers.map(headerLine).join("")}\n`;
}

/** A line break in the user's text would begin another header. */
export function headerLine(header: string): string {
  const bytes = Buffer.from(header.replaceAll(/\p{Cc}/gu, " ")).subarray(0, HEADER_BYTES_MAX);
  return `${bytes.toString().replace(/\ufffd$/, "")}\n`;
}
