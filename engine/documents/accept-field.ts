import { z } from "zod";
import { err, ok, type Result } from "../lib/result.ts";
import { acceptedNames } from "./checks.ts";
import { type SpecError, specError } from "./jobs/spec-error.ts";

const ACCEPTED_MAX = 100;
const NAME_LENGTH_MAX = 100;

export const ACCEPT_SCHEMA = z.union([z.array(z.string()), z.string()]);

/** The names in order, as a schedule stores them. A name that no check has is without effect. */
export function parseAccept(value: unknown = []): Result<{ readonly accept?: string }, SpecError> {
  if (Array.isArray(value) && value.length === 0) return ok({});
  const list = "nl help warnings lists the names";
  const names = [...new Set(acceptedNames(value))].filter(Boolean).sort();
  const isList = [value].flat().every((one) => typeof one === "string");
  if (!isList || names.some((name) => name.length > NAME_LENGTH_MAX || /\p{C}/u.test(name))) {
    return err(specError("accept", "must be a list of names, such as [quiet-need]", list));
  }
  if (names.length > ACCEPTED_MAX) {
    return err(specError("accept", `has more than ${ACCEPTED_MAX} names`, list));
  }
  return ok(names.length === 0 ? {} : { accept: names.join() });
}
