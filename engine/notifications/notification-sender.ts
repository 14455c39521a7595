import { createHmac } from "node:crypto";
import { assert } from "../lib/assert.ts";
import { ok, type Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { UnixMillis } from "../model/ids.ts";
import { describeFetchError, isUnknownCa } from "../model/node/describe-fetch-error.ts";
import { type AccountMail, SENDMAIL } from "../model/notifications/account-mail.ts";
import type { Mask } from "../model/notifications/mask-values.ts";
import { isDiscord } from "../model/notifications/notification-format.ts";
import {
  allowedSecretUrl,
  CA_HINT,
  mayNotify,
  type NotificationSettings,
} from "../model/notifications/notification-settings.ts";
import { getsMail } from "../model/notifications/receiver.ts";
import type { ExcerptRequest } from "../platform/notifier.ts";
import {
  type DeliveryError,
  type Message,
  type Notifier,
  type SealedSecret,
  temporaryError,
} from "../platform/notifier.ts";
import { bodyOf } from "./formats.ts";
import { excerptJobs, mailOf } from "./mail-text.ts";
import { maskJob } from "./mask-job.ts";
import { messageMasks } from "./message-masks.ts";
import { failedFirst, type Report } from "./report.ts";
import { runCommand } from "./run-command.ts";

const TIMEOUT_MILLIS = 10_000;
/** A mail server may scan a message before it responds, and a retry would send it twice. */
const MAIL_TIMEOUT_MILLIS = 60_000;
/** Output is read for this many jobs of a request. */
const EXCERPT_JOBS_MAX = 5;
/** The 4xx statuses that mean "try again": Request Timeout, Too Early and Too Many Requests. */
const TEMPORARY_STATUSES: ReadonlySet<number> = new Set([408, 425, 429]);
/** Without an API version in the URL, Discord may send `Retry-After` in milliseconds. */
const DISCORD_PAUSE_MILLIS_MAX = 60_000;

const ACCOUNT_FOOTER =
  "Further failures are not mailed until a run succeeds. To choose a receiver: nl help alerts";

type NotificationOptions = {
  readonly settings: () => NotificationSettings;
  /** The dashboard's URL if the settings have none. */
  readonly ownDashboard: () => string;
  /** Returns the value of a secret. An error is one sentence. */
  readonly open: (secret: SealedSecret) => Promise<Result<Uint8Array, string>>;
  /** Empty if there is no output, or it cannot be read in time. */
  readonly readExcerpt: (request: ExcerptRequest) => Promise<string>;
  /** Without names. A job is left out if it has no earlier success, or none is found in time. */
  readonly readChanges: (owner: string, ids: readonly string[]) => Promise<Report["changesByJob"]>;
  /** Hands an email to a node's `sendmail`. */
  readonly mailOnNode: (nodeId: string, mail: AccountMail) => Promise<Result<object, NlError>>;
  readonly now: () => UnixMillis;
};

/** The signature headers of a webhook. */
type Signature = Readonly<Record<string, string>>;

export class NotificationSender implements Notifier {
  readonly #options: NotificationOptions;

  constructor(options: NotificationOptions) {
    this.#options = options;
  }

  send(message: Message, done: (error: DeliveryError | null, status?: number) => void): void {
    this.#send(message).then(
      (result) => (typeof result === "number" ? done(null, result) : done(result)),
      (cause) => done(temporaryError(connectionProblem(cause))),
    );
  }

  /** A success is the status of the receiver, or null for a command. */
  async #send(message: Message): Promise<DeliveryError | number | null> {
    const settings = this.#options.settings();
    if (message.to.startsWith(SENDMAIL)) return this.#mailAccount(message, settings);
    const to = await this.#resolve(message, settings);
    if (!to.ok) return temporaryError(to.error);
    const allowed = mayNotify(to.value, settings);
    if (!allowed.ok) return temporaryError(allowed.error);
    const receiver = allowed.value;
    const report = await this.#report({ ...message, to: to.value }, settings);
    const isTest = message.event === "test";
    const within = (millis: number): number => Math.min(millis, message.timeoutMillis ?? millis);
    if (receiver.kind === "mail" && settings.mail !== undefined) {
      const { sendMail } = await import("./send-mail.ts");
      return sendMail(mailOf(report), {
        to: receiver.address,
        settings: settings.mail,
        ca: settings.ca,
        timeoutMillis: within(MAIL_TIMEOUT_MILLIS),
      });
    }
    const timeoutMillis = within(TIMEOUT_MILLIS);
    if (receiver.kind === "webhook") return this.#post(report, receiver.url, timeoutMillis);
    assert(receiver.kind === "command", "an allowed receiver has its secret or mail server");
    const options = { timeoutMillis, capturesStderr: isTest };
    return runCommand(settings.command ?? "", bodyOf(report), options);
  }

  async #mailAccount(
    message: Message,
    settings: NotificationSettings,
  ): Promise<DeliveryError | null> {
    const { subject, text } = mailOf(await this.#report(message, settings));
    const principal = message.accountOf ?? "";
    const mail = { principal, subject, text: `${text}\n${ACCOUNT_FOOTER}\n` };
    const sent = await this.#options.mailOnNode(message.to.slice(SENDMAIL.length), mail);
    return sent.ok ? null : temporaryError(sent.error.message);
  }

  /** Replaces `secret:NAME` with its URL. */
  async #resolve(
    { to, urlSecret }: Message,
    settings: NotificationSettings,
  ): Promise<Result<string, string>> {
    if (!urlSecret) return ok(to);
    const value = await this.#options.open(urlSecret);
    return value.ok ? allowedSecretUrl(urlSecret.name, value.value, settings) : value;
  }

  async #report(message: Message, settings: NotificationSettings): Promise<Report> {
    const dashboard = settings.dashboardUrl ?? this.#options.ownDashboard();
    const masks = await messageMasks(message.jobs, this.#options.open);
    const jobs = message.jobs.map((job) => maskJob(job, masks.get(job.id) ?? null));
    const [excerptByJob, changesByJob] = await Promise.all([
      this.#readExcerpt(message, masks),
      this.#readChanges(message),
    ]);
    return { ...message, jobs, dashboard, excerptByJob, changesByJob };
  }

  async #post(report: Report, url: URL, timeoutMillis: number): Promise<DeliveryError | number> {
    const body = bodyOf(report);
    const signature = await this.#sign(report, body);
    if (!signature.ok) return temporaryError(signature.error);
    const request = {
      method: "POST",
      body,
      headers: { "content-type": "application/json", ...signature.value },
      redirect: "manual",
      signal: AbortSignal.timeout(timeoutMillis),
    } as const;
    const { ca } = this.#options.settings();
    // The option `ca` replaces the CAs of the machine, and the runtime cannot list all of those.
    const response = await fetch(url, request).catch((cause) => {
      if (ca === undefined || !isUnknownCa(cause?.code)) throw cause;
      return fetch(url, { ...request, tls: { ca: [...ca] } });
    });
    await response.body?.cancel();
    if (response.ok) return response.status;
    const error = statusError(response, this.#options.now());
    if (!isDiscord(report)) return error;
    return {
      ...error,
      retryAfterMillis: Math.min(error.retryAfterMillis, DISCORD_PAUSE_MILLIS_MAX),
    };
  }

  /** An array has no output of its own, so that of its first failed element is read. */
  async #readExcerpt(
    { to, jobs, stderr = 0, output = 0 }: Message,
    masks: ReadonlyMap<string, Mask | null>,
  ): Promise<ReadonlyMap<string, string>> {
    const lines = output || stderr;
    if (lines === 0) return new Map();
    const isMail = getsMail(to);
    const wanted = isMail ? excerptJobs(jobs) : failedFirst(jobs).slice(0, EXCERPT_JOBS_MAX);
    const read = wanted.map(async ({ id, by: owner, failedElements }) => {
      const jobId = failedElements[0]?.id ?? id;
      const mask = masks.get(id);
      const request = { jobId, owner, lines, includesStdout: output > 0 };
      const text = mask ? await this.#options.readExcerpt({ ...request, mask }) : "";
      return [id, text] as const;
    });
    return new Map((await Promise.all(read)).filter(([, text]) => text !== ""));
  }

  /** All jobs of a message have one owner. */
  async #readChanges({ jobs, alreadyReported }: Message): Promise<Report["changesByJob"]> {
    const failed = alreadyReported ? [] : jobs.filter(({ state }) => state === "failed");
    const ids = failed.map(({ id }) => id);
    return failed[0] === undefined ? new Map() : this.#options.readChanges(failed[0].by, ids);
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

function statusError({ status, headers }: Response, now: UnixMillis): DeliveryError {
  const retryAfter = retryAfterMillis(headers.get("retry-after") ?? "", now);
  const isClientError = status >= 400 && status < 500 && !TEMPORARY_STATUSES.has(status);
  return {
    problem: `the webhook returned status ${status}`,
    // Some services report a rate limit as 403 with `Retry-After`.
    isPermanent: isClientError && retryAfter === null,
    retryAfterMillis: retryAfter ?? 0,
  };
}

/** Seconds or a date (RFC 9110 §10.2.3). Null for anything else. */
function retryAfterMillis(header: string, now: UnixMillis): number | null {
  if (/^\d+(\.\d+)?$/.test(header)) return Math.ceil(Number(header) * 1000);
  const at = /^[A-Z]/.test(header) ? Date.parse(header) : Number.NaN;
  return Number.isNaN(at) ? null : Math.max(0, at - now);
}

/** Omits the URL, which may contain a token. */
function connectionProblem(cause: unknown): string {
  const isTimeout = cause instanceof Error && cause.name === "TimeoutError";
  if (isTimeout) return "the webhook timed out";
  if (!(cause instanceof Error && "code" in cause)) return "cannot connect to the webhook";
  const code = String(cause.code);
  return `cannot connect to the webhook: ${isUnknownCa(code) ? `${code} ${CA_HINT}` : describeFetchError(code)}`;
}
