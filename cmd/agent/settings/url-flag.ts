import { UsageError } from "../../cli/usage-error.ts";

const PUBLIC_URL = /^https?:\/\/[\w.:[\]-]{1,200}(?:\/[\w.~-]{1,64}){0,8}\/?$/;

/** The address at which browsers open the dashboard, without a trailing slash. */
export function urlFlag(name: string, text: string | undefined): string | null {
  if (text === undefined) return null;
  const url = PUBLIC_URL.test(text) ? URL.parse(text) : null;
  if (url !== null) return url.href.replace(/\/$/, "");
  throw new UsageError(
    `--${name} must be an http or https URL with a host and an optional path, not "${text}"`,
    "for example https://nl.example.com or https://example.com/nl",
  );
}
