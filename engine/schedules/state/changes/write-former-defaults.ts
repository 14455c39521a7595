import { isMapping } from "../../../lib/collections/is-mapping.ts";
import { tryParseJson } from "../../../lib/text/try-parse-json.ts";
import { JOB_FIELDS } from "../../../model/job-fields/job-fields.ts";
import { leavesDriverOpen } from "../../../model/jobs/open-choices.ts";
import { DRIVER_EVIDENCE_JOBS, ranUnconfined } from "../../../model/node/ran-unconfined.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { decodeSpec, encodeSpec } from "../../../state/jobs/spec-codec.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { formerFields, formerOptions, type StepFields } from "../../model/former-defaults.ts";
import { SCHEDULE, type Schedule } from "../schedule.ts";
import { SCHEDULE_CHANGE } from "./schedule-change.ts";

/**
 * Writes the former defaults into every schedule, and into the definitions that an undo restores.
 * It is no edit: the revision stays, and no change is recorded (ADR-0194).
 */
export function writeFormerDefaults(applying: Applying): void {
  const { state } = applying;
  for (const schedule of [...state.records(SCHEDULE).values()])
    applying.put(SCHEDULE, withFormerDefaults(state, schedule));
  // The index of changes appends what is put, so putting all of them keeps its order.
  for (const change of [...state.records(SCHEDULE_CHANGE).values()]) {
    const before = change.before && withFormerDefaults(state, change.before);
    applying.put(SCHEDULE_CHANGE, { ...change, before });
  }
}

function withFormerDefaults(view: ClusterView, schedule: Schedule): Schedule {
  const steps = schedule.jobs.flatMap(({ name, spec }) => {
    const decoded = decodeSpec(spec);
    return decoded.ok ? { name, spec: decoded.value } : [];
  });
  const nodes = [...view.commonNodes.values()];
  const attempts = lastAttempts(view, schedule);
  const added = new Map(
    steps.flatMap(({ name, spec }) => {
      const drivers = attempts.filter((one) => one.name === spec.name).map(({ driver }) => driver);
      const fields = formerFields(spec, { ranUnconfined: ranUnconfined(spec, { nodes, drivers }) });
      return Object.keys(fields).length === 0 ? [] : [[name, { spec, fields }] as const];
    }),
  );
  const { overlap, accept, webhook, when, needs = [] } = schedule;
  const hasTimes = when.kind !== "none" || needs.length > 0;
  return {
    ...schedule,
    ...formerOptions({ overlap, accept, hasWebhook: webhook !== undefined, hasTimes, jobs: steps }),
    jobs: schedule.jobs.map((job) => {
      const step = added.get(job.name);
      return step ? { ...job, spec: encodeSpec({ ...step.spec, ...step.fields }) } : job;
    }),
    source: added.size === 0 ? schedule.source : sourceWith(schedule.source, added),
  };
}

/** The last attempt of each of the schedule's newest jobs that left the driver to its node. */
function lastAttempts(view: ClusterView, schedule: Schedule) {
  const jobs = [...view.scheduledJobs(schedule).byTime.values()]
    .flatMap((ids) => [...ids].flatMap((id) => view.jobs.get(id) ?? []))
    .sort((a, b) => b.submittedIndex - a.submittedIndex || (a.id < b.id ? 1 : -1))
    .slice(0, DRIVER_EVIDENCE_JOBS);
  return jobs.flatMap((job) => {
    const spec = specOf(job.spec);
    const driver = view.attemptsOf(job.id).at(-1)?.driver;
    return driver !== undefined && leavesDriverOpen(spec) ? { name: spec.name, driver } : [];
  });
}

/** A step's own fields override its template and the `defaults`, so runs with values get them too. */
function sourceWith(
  text: string,
  added: ReadonlyMap<string, { readonly fields: StepFields }>,
): string {
  const source = tryParseJson(text);
  if (!isMapping(source) || !isMapping(source["fields"])) return text;
  const fields = { ...source["fields"] };
  for (const part of ["jobs", "finally"]) {
    const steps = fields[part];
    if (!isMapping(steps)) continue;
    fields[part] = Object.fromEntries(
      Object.entries(steps).map(([name, step]) => [
        name,
        isMapping(step) ? { ...step, ...asInFile(added.get(name)?.fields ?? {}) } : step,
      ]),
    );
  }
  return JSON.stringify({ ...source, fields });
}

/** Any other field without a name in files follows from the others when the source is rendered. */
const asInFile = (fields: StepFields): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(fields).flatMap(([key, value]): [string, unknown][] => {
      if (key === "mayLackArtifacts") return [["outputs", "optional"]];
      const row = JOB_FIELDS[key as keyof StepFields];
      return "name" in row && row.name ? [[row.name, value]] : [];
    }),
  );
