/** The crontab variables seen so far, which apply to the lines after them. */
export type Settings = {
  readonly env: Readonly<Record<string, string>>;
  /** Every variable as it was written, including those that a sandboxed job does not get. */
  readonly written: Readonly<Record<string, string>>;
  readonly shell: string;
  readonly timezone: string;
  readonly mail: MailSupport;
};

export type MailSupport = {
  /** The domains that the cluster can send email to. */
  readonly domains: readonly string[];
};

export const UNKNOWN_MAIL: MailSupport = { domains: [] };

export type Variable = { readonly name: string; readonly value: string };

/** Variables with a special meaning to cron, and nl's alternative to each. */
const INSTEAD: Readonly<Record<string, string>> = {
  MAILTO:
    "nl does not send mail there unless a running cluster allows it (nl help email): use `notify:` for failure notifications",
  HOME: "a job starts in its own directory: set another with `workdir:`, mount it with `volumes:`",
  RANDOM_DELAY: "use `jitter:` to randomize a schedule's start times",
};

/** Directories that are in every job's PATH. */
const SYSTEM_PATH = /^(?:\/(?:usr\/(?:local\/)?)?s?bin(?::|$))+$/;

/** Returns an empty string if the variable is supported or has no effect. */
export const suggestAlternative = ({ name, value }: Variable): string =>
  value !== "" && Object.hasOwn(INSTEAD, name) ? (INSTEAD[name] ?? "") : "";

export function withVariable(before: Settings, { name, value }: Variable): Settings {
  const settings = { ...before, written: { ...before.written, [name]: value } };
  if (name === "CRON_TZ") return { ...settings, timezone: value };
  const { [name]: _, ...env } = settings.env;
  const isOfSandbox = name === "HOME" || (name === "PATH" && SYSTEM_PATH.test(value));
  const shell = name === "SHELL" ? value : settings.shell;
  return { ...settings, shell, env: isOfSandbox ? env : { ...env, [name]: value } };
}
