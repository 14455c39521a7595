import type { JobSpec } from "../../model/job-spec.ts";
import { REDACTED } from "../../model/redacted.ts";
import { type SpecError, specError } from "./spec-error.ts";

const AS_CONTENT = Buffer.from(REDACTED, "utf8").toString("base64");

/** Rejects a definition whose values were redacted because another user read it. */
export function checkRedacted({ env, files, notify, stdin, upload }: JobSpec): SpecError | null {
  if (upload === REDACTED) return hidden("upload");
  if (notify.some(({ to }) => to.endsWith(REDACTED))) return hidden("notify");
  const variable = Object.keys(env).find((name) => env[name] === REDACTED);
  if (variable !== undefined) return hidden(`env.${variable}`);
  const isHidden = (content: string): boolean => content === REDACTED || content === AS_CONTENT;
  const file = files.find(({ content }) => isHidden(content));
  if (file !== undefined) return hidden(`files.${file.path}`);
  return isHidden(stdin) ? hidden("stdin") : null;
}

const hidden = (field: string): SpecError =>
  specError(
    field,
    "was hidden when this definition was read",
    "only the job's owner can read this value",
  );
