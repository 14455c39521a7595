import { z } from "zod";
import { instantOf } from "../../calendar/periods.ts";
import { type SpecError, specError } from "../../documents/jobs/spec-error.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { hasTriggers, pickTriggers, type Triggers, WEBHOOK_SCHEMES } from "../model/triggers.ts";

const NEEDS_MAX = 20;
const EXCEPT_MAX = 400;

const date = z
  .string()
  .refine((text) => instantOf(`${text} 00:00`, "UTC") !== null && text === text.trim());

/** The schema of each trigger, what its value must be, and an example. */
const FIELDS = {
  needs: [
    z.array(z.string().min(1).max(63)).max(NEEDS_MAX),
    `a list of up to ${NEEDS_MAX} schedule names`,
    "[etl]",
  ],
  except: [z.array(date).max(EXCEPT_MAX), `a list of up to ${EXCEPT_MAX} dates`, "[2026-12-25]"],
  webhook: [
    z.strictObject({ verify: z.enum(WEBHOOK_SCHEMES), secret: z.string().min(1) }),
    `a mapping with verify (${WEBHOOK_SCHEMES.join(", ")}) and secret`,
    "{verify: github, secret: NAME}",
  ],
} as const satisfies Record<keyof Triggers, readonly [z.ZodType, string, string]>;

const NAMES = Object.keys(FIELDS) as readonly (keyof Triggers)[];

export const TRIGGER_SCHEMAS = Object.fromEntries(
  Object.entries(FIELDS).map(([field, [schema]]): [string, z.ZodType] => [field, schema]),
) as Readonly<Record<keyof Triggers, z.ZodType>>;

/** Reads the triggers among the fields of a schedule, from a file or from a request. */
export function parseTriggers(
  fields: Readonly<Partial<Record<keyof Triggers, unknown>>>,
): Result<Triggers, SpecError> {
  for (const field of NAMES) {
    const value = fields[field];
    if (value === undefined) continue;
    const [schema, expected, example] = FIELDS[field];
    const parsed = schema.safeParse(value, { reportInput: true });
    if (parsed.success) continue;
    const input = parsed.error.issues[0]?.input;
    const found = typeof input === "string" ? `; found ${JSON.stringify(input.slice(0, 80))}` : "";
    return err(specError(field, `must be ${expected}${found}`, `${field}: ${example}`));
  }
  const triggers = pickTriggers(fields as Triggers);
  return ok(hasTriggers(triggers) ? triggers : {});
}
