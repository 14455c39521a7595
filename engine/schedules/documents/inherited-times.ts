import { mapping } from "../../documents/flows/each-job.ts";
import { pick } from "../../documents/flows/expand-flow.ts";
import { assert } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { whenFromWire } from "../model/schedule-message.ts";
import type { RunDocument } from "./read-run.ts";
import { parseSchedule } from "./schedule-document.ts";

type Found = Result<RunDocument["timing"], NlError>;
type Definition = Parameters<typeof whenFromWire>[0] & {
  readonly timezone: string;
  readonly triggers?: { readonly needs: readonly string[] } | undefined;
};
type Stored = Result<{ schedule?: { definition?: Definition | undefined } | undefined }, NlError>;

const CHAIN_LENGTH_MAX = 100;
const TIMING_FIELDS = ["cron", "every", "at", "timezone", "needs"];

/**
 * A schedule without times takes those and the zone of the first one that it needs. A schedule in
 * the run's document overrides the cluster's, which may be older.
 */
export async function withInheritedTimes(
  run: RunDocument,
  document: unknown,
  getSchedule: (name: string) => Promise<Stored>,
): Promise<Result<RunDocument, NlError>> {
  const own = mapping(mapping(document)["schedules"]);
  let { timing } = run;
  for (let length = 0; length < CHAIN_LENGTH_MAX; length++) {
    const name = timing?.when.kind === "none" ? timing.needs?.[0] : undefined;
    if (name === undefined) return ok({ ...run, timing });
    const found = Object.hasOwn(own, name)
      ? writtenTiming(name, own[name])
      : storedTiming(await getSchedule(name));
    if (!found.ok) {
      const message = `${run.name} takes its times from ${name}: ${found.error.message}`;
      return err({ ...found.error, message });
    }
    timing = found.value;
  }
  const message = `the needs of ${run.name} form a cycle, or a chain of over ${CHAIN_LENGTH_MAX}`;
  return failWith("invalid_spec", message, "set cron or every in one of the schedules");
}

function writtenTiming(name: string, fields: unknown): Found {
  const read = parseSchedule(name, { ...pick(mapping(fields), TIMING_FIELDS), run: "true" });
  if (read.ok) return read;
  const { field, message, suggestion } = read.error;
  return failWith("invalid_spec", `${field}: ${message}`, suggestion);
}

function storedTiming(stored: Stored): Found {
  if (!stored.ok) return stored;
  const definition = stored.value.schedule?.definition;
  assert(definition !== undefined, "a stored schedule has a definition");
  const { timezone, triggers } = definition;
  return ok({ when: whenFromWire(definition), timezone, needs: triggers?.needs ?? [] });
}
