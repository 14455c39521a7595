import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import { type Call, callApi } from "../../api/http/route.ts";
import { documentError } from "../../api/templates/typed-document.ts";
import { mapping } from "../../documents/flows/each-job.ts";
import { err, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { lacksZone } from "../documents/omitted-zone.ts";
import { readSchedule } from "../documents/read-schedule.ts";
import { SCHEDULE_DEFAULTS, type ScheduleDefinition } from "../model/schedule.ts";
import { zonedFromWire } from "../model/schedule-message.ts";
import { keptZone } from "../model/schedule-zone.ts";

/**
 * Reads the schedule of a request. Without `timezone`, it gets its stored zone or the cluster's
 * default. A request has no zone of its own, so the last resort is UTC.
 */
export async function readInZone(
  call: Call,
  document: unknown,
  reading: Parameters<typeof readSchedule>[2],
): Promise<Result<ScheduleDefinition, NlError>> {
  const read = async (value: unknown): Promise<Result<ScheduleDefinition, NlError>> => {
    const parsed = await readSchedule(call.id, value, reading);
    return parsed.ok ? parsed : err(documentError(parsed.error));
  };
  const first = await read(document);
  if (!first.ok || !lacksZone(document, first.value)) return first;
  const request = { name: call.id, nextCount: 0, after: 0, historyLimit: 1 };
  const found = await callApi(call, SchedulesService.getSchedule, request);
  if (!found.ok && found.error.code !== "not_found") return found;
  const defaults = await callApi(call, SharesService.getJobDefaults, {});
  if (!defaults.ok) return defaults;
  const stored = found.ok ? found.value.schedule?.definition : undefined;
  const kept = keptZone(stored && zonedFromWire(stored), { ...first.value, ...first.value.alert });
  const timezone = kept ?? defaults.value.timezone ?? SCHEDULE_DEFAULTS.timezone;
  // `at` is read in the zone.
  return timezone === first.value.timezone ? first : read({ ...mapping(document), timezone });
}
