import { z } from "zod";
import { ACCEPT_SCHEMA, parseAccept } from "../../documents/accept-field.ts";
import { parseDescription } from "../../documents/description.ts";
import { PERIOD_TEXT, parseDuration, parsePeriod } from "../../documents/durations.ts";
import { NUMBER_SCHEMAS } from "../../documents/jobs/job-file-schema.ts";
import { notOneOf, type SpecError, specError } from "../../documents/jobs/spec-error.ts";
import { assert } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { isTeamName } from "../../model/users/team-name.ts";
import type { ScheduleOptions } from "../model/schedule-fields.ts";
import { CATCH_UPS, type SCHEDULE_FIELDS } from "../model/schedule-fields.ts";
import {
  changedOptions,
  OPTION_ROWS,
  type OptionRow,
  optionFields,
  pickOptions,
} from "../model/schedule-options.ts";
import { ALERT_SCHEMA, parseAlertRules } from "./alert-rules.ts";

type Fields = typeof SCHEDULE_FIELDS;

/** The fields that set options. */
type OptionField = {
  [Name in keyof Fields]: Fields[Name] extends { readonly options: object } ? Name : never;
}[keyof Fields];

type Parsed = Result<Partial<ScheduleOptions>, SpecError>;

/** `schema` is published; `parse` decides, and is called only for a field that is present. */
type Syntax = { readonly schema: z.ZodType; readonly parse: (value: unknown) => Parsed };

const { duration } = NUMBER_SCHEMAS;

/** The leader counts this many runs in one turn of the event loop. */
const KEEP_RUNS_MAX = 10_000;

const PLAIN_TYPES = {
  text: { schema: z.string(), rule: "must be text" },
  number: { schema: z.int().min(0), rule: "must be a whole number that is not negative" },
  boolean: { schema: z.boolean(), rule: "must be true or false" },
};

/** The fields for which the type of their option does not say all that is valid. */
const OWN_SYNTAX: Readonly<Partial<Record<OptionField, Syntax>>> = {
  description: { schema: z.string(), parse: parseDescription },
  catch_up: {
    schema: z.union([z.enum([...CATCH_UPS.keys()]), z.int().min(0)]),
    parse: parseCatchUp,
  },
  keep: {
    schema: z.union([duration, z.string().regex(PERIOD_TEXT), z.int().min(1).max(KEEP_RUNS_MAX)]),
    parse: parseKeep,
  },
  team: { schema: z.string(), parse: parseTeam },
  alert: { schema: ALERT_SCHEMA, parse: parseAlertRules },
  accept: { schema: ACCEPT_SCHEMA, parse: parseAccept },
};

const SYNTAX = Array.from(
  Map.groupBy(OPTION_ROWS, ({ field }) => field as OptionField),
  ([field, rows]) => ({ field, ...(OWN_SYNTAX[field] ?? plainSyntax(rows)) }),
);

export const OPTION_SCHEMAS = Object.fromEntries(
  SYNTAX.map(({ field, schema }) => [field, schema]),
) as Readonly<Record<OptionField, z.ZodType>>;

/** Reads the options among the fields of a schedule file. */
export function parseOptions(
  fields: Readonly<Record<string, unknown>>,
): Result<ScheduleOptions, SpecError> {
  const given: Partial<ScheduleOptions> = {};
  for (const { field, parse } of SYNTAX) {
    if (fields[field] === undefined) continue;
    const parsed = parse(fields[field]);
    if (!parsed.ok) return parsed;
    Object.assign(given, parsed.value);
  }
  // Missed runs all become due at once: `skip` would drop all but the oldest.
  return ok(pickOptions((given.catchUpMax ?? 0) > 1 ? { overlap: "queue", ...given } : given));
}

/** The options of a request are valid if a file can have them. */
export function rejectOptions(options: ScheduleOptions): SpecError | null {
  const parsed = parseOptions(optionFields(options));
  if (!parsed.ok) return parsed.error;
  const [lost] = changedOptions(options, parsed.value);
  return lost ? specError(lost.path, "has conflicting values", `omit ${lost.key}`) : null;
}

function plainSyntax([row, ...others]: readonly OptionRow[]): Syntax {
  assert(row !== undefined && others.length === 0, "a field with one option");
  const { key, field, type, choices } = row;
  assert(row.path === field, "a field without parts");
  if (type === "duration") {
    const parse = (value: unknown): Parsed => {
      const millis = parseDuration(value);
      return millis.ok ? ok({ [key]: millis.value }) : err(specError(field, millis.error));
    };
    return { schema: duration, parse };
  }
  const schema = choices ? z.enum(choices) : PLAIN_TYPES[type].schema;
  const parse = (value: unknown): Parsed => {
    if (schema.safeParse(value).success) return ok({ [key]: value });
    return err(
      choices ? notOneOf(field, choices, value) : specError(field, PLAIN_TYPES[type].rule),
    );
  };
  return { schema, parse };
}

function parseCatchUp(value: unknown): Parsed {
  const catchUpMax = CATCH_UPS.get(String(value ?? "latest")) ?? value;
  return typeof catchUpMax === "number"
    ? ok({ catchUpMax })
    : err(notOneOf("catch_up", [...CATCH_UPS.keys(), "a number"], value));
}

function parseKeep(value: unknown): Parsed {
  const keepRuns = typeof value === "string" && /^\d+$/.test(value) ? Number(value) : value;
  const isCount = typeof keepRuns === "number" && Number.isInteger(keepRuns);
  if (isCount && keepRuns >= 1 && keepRuns <= KEEP_RUNS_MAX) return ok({ keepRuns });
  const millis = parsePeriod(value);
  if (millis.ok && millis.value > 0) return ok({ keepMillis: millis.value });
  return err(
    specError(
      "keep",
      `must be a duration such as 12h, 90d, 4w, 6mo or 1y, or a number of runs from 1 to ${KEEP_RUNS_MAX}`,
    ),
  );
}

function parseTeam(team: unknown): Parsed {
  if (typeof team === "string" && isTeamName(team)) return ok({ team });
  return err(specError("team", "must be the name of one team", "nl team ls lists the teams"));
}
