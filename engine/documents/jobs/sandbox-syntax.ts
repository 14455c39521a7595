import { err, ok, type Result } from "../../lib/result.ts";
import type { SpecSecret, Volume } from "../../model/job-spec.ts";
import { type SpecError, specError } from "./spec-error.ts";

/** The short syntax for volumes and secrets, shared by job files and flags. */

/** `SOURCE:TARGET`, optionally followed by `:ro` or `:rw`, as for `docker run -v`. */
export function parseVolume(text: string): Result<Volume, SpecError> {
  const [source = "", target = "", mode = "rw", ...rest] = text.split(":");
  const isValid = source !== "" && target !== "" && rest.length === 0;
  if (!isValid || (mode !== "rw" && mode !== "ro")) {
    return err(specError("volumes", `"${text}" is not SOURCE:TARGET[:ro]`, "/srv/data:/data:ro"));
  }
  return ok({ source, target, readOnly: mode === "ro" });
}

/** `NAME`: a file; `NAME:VARIABLE`: a variable. */
export function parseSecret(text: string): Result<SpecSecret, SpecError> {
  const [name = "", variable = "", ...rest] = text.split(":");
  const isValid = name !== "" && rest.length === 0 && !text.endsWith(":");
  return isValid
    ? ok({ name, variable })
    : err(specError("secrets", `"${text}" is not NAME or NAME:VARIABLE`, "db-password"));
}

export const toBase64 = (text: string): string => Buffer.from(text, "utf8").toString("base64");
