import { escapeBytes } from "../../lib/text/escaped-bytes.ts";
import type { JobSpec } from "../job-spec.ts";
import { INHERITED_VARIABLE } from "./here.ts";

/**
 * The environment that `--here` passes (ADR-0192). It is NAME=VALUE entries that end with NUL, because
 * names and values can be any other bytes. `callerEnv` is plain only in a submission.
 */

export const CALLER_ENV_BYTES_MAX = 128 * 1024;

/** Its name among the secrets that a task host receives. No secret can have it. */
export const CALLER_ENV_SECRET = "/environment";

const PLAIN = "plain:";

type Variables = JobSpec["env"];

export const plainEnvironment = (entries: Buffer): string => PLAIN + entries.toString("base64");

/** Null unless the field has the form of a submission. */
export const submittedEnvironment = (field: string): Buffer | null =>
  field.startsWith(PLAIN) ? Buffer.from(field.slice(PLAIN.length), "base64") : null;

/** `encodeLossless` restores the bytes that are not UTF-8. */
export function environmentVariables(entries: Uint8Array): Variables {
  const texts = escapeBytes(entries).split("\0");
  const pairs = texts.flatMap((text) => {
    const equals = text.indexOf("=");
    return equals > 0 ? [[text.slice(0, equals), text.slice(equals + 1)]] : [];
  });
  return Object.fromEntries(pairs);
}

/** The job as a file would define it: with only the variables that may be stored unencrypted. */
export function withListedVariables(spec: JobSpec, variables: Variables): JobSpec {
  const listed = Object.entries(variables).filter(
    ([name, value]) => INHERITED_VARIABLE.test(name) && value.isWellFormed(),
  );
  return { ...spec, callerEnv: undefined, env: { ...Object.fromEntries(listed), ...spec.env } };
}

/** Whether a task needs a decrypted value to start. */
export const needsDecryption = ({ secrets, callerEnv }: JobSpec): boolean =>
  secrets.length > 0 || callerEnv !== undefined;
