import type { Client } from "../../engine/client/client.ts";
import type { NamedStep } from "../../engine/documents/flows/step-graph.ts";
import { ok, type Result } from "../../engine/lib/result.ts";
import { failWith, type NlError } from "../../engine/model/error-code.ts";
import { specFromMessage } from "../../engine/model/wire/spec-message.ts";
import { scheduleRecord } from "../../engine/records/schedule-record.ts";
import type { ReviewedSchedule } from "../../engine/schedules/documents-checks.ts";
import { SCHEDULE_DEFAULTS, whenFromWire } from "../../engine/schedules/model-definition.ts";

export type StoredDefinition = ReviewedSchedule & {
  readonly timezone: string;
  readonly except: readonly string[];
  readonly overlap: string;
  readonly hasWebhook: boolean;
  /** It has times of its own, or needs other schedules. */
  readonly hasTimes: boolean;
  /** As `nl schedule export` prints it. */
  readonly fields: unknown;
  /** Only from 1.6.0: its failures reach nobody. */
  readonly lacksReceiver?: boolean | undefined;
};

type Reader = Pick<Client, "listSchedules" | "getScheduleHistory">;

const PARALLEL_READS = 16;

/** Every schedule with its steps, which the list omits. */
export async function storedDefinitions(
  client: Reader,
): Promise<Result<readonly StoredDefinition[], NlError>> {
  const listed = await client.listSchedules();
  if (!listed.ok) return listed;
  const names = listed.value.schedules.flatMap(({ definition }) => definition?.name ?? []);
  const schedules: StoredDefinition[] = [];
  for (let start = 0; start < names.length; start += PARALLEL_READS) {
    const batch = names.slice(start, start + PARALLEL_READS);
    for (const read of await Promise.all(batch.map((name) => readDefinition(client, name)))) {
      if (read.ok) schedules.push(read.value);
      else if (read.error.code !== "not_found") return read;
    }
  }
  return ok(schedules);
}

async function readDefinition(
  client: Reader,
  name: string,
): Promise<Result<StoredDefinition, NlError>> {
  const read = await client.getScheduleHistory(name, { limit: 1, before: 0 });
  if (!read.ok) return read;
  const definition = read.value.schedule?.definition;
  const jobs: NamedStep[] = [];
  for (const job of definition?.jobs ?? []) {
    const spec = job.spec && specFromMessage(job.spec);
    if (!spec?.ok) return failWith("invalid_spec", `this nl cannot read the steps of ${name}`);
    jobs.push({ name: job.name, spec: spec.value });
  }
  const { needs, except = [] } = definition?.triggers ?? {};
  const timezone = definition?.timezone || "UTC";
  const lacksReceiver = read.value.schedule?.lacksReceiver;
  const when = definition ? whenFromWire(definition) : ({ kind: "none" } as const);
  const starts = {
    overlap: definition?.overlap || SCHEDULE_DEFAULTS.overlap,
    hasWebhook: definition?.triggers?.webhook !== undefined,
    hasTimes: when.kind !== "none" || Boolean(needs?.length),
  };
  const fields = read.value.schedule && scheduleRecord(read.value.schedule).definition;
  return ok({
    ...definition,
    ...starts,
    when,
    fields,
    name,
    jobs,
    needs,
    except,
    timezone,
    lacksReceiver,
  });
}
