import type { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { FROM_CALLER_LABEL } from "../../model/jobs/here.ts";

/** Version 1.0.0 did not store the caller's label, so its absence from a source is not a change. */
export function onlyLacksLabel(
  known: string,
  wanted: string,
  exported: (source: string) => string,
): boolean {
  if (known.includes(FROM_CALLER_LABEL) || !wanted.includes(FROM_CALLER_LABEL)) return false;
  const unlabelled = (key: string, value: object): unknown =>
    key === FROM_CALLER_LABEL || (key === "labels" && Bun.deepEquals(value, {}))
      ? undefined
      : value;
  return exported(known) === JSON.stringify(JSON.parse(exported(wanted), unlabelled));
}

/** The absence of the caller's label is no change to the spec of a job either. */
export function comparable(wanted: SpecMessage, known: SpecMessage): SpecMessage {
  const { [FROM_CALLER_LABEL]: _, ...labels } = wanted.labels;
  return FROM_CALLER_LABEL in known.labels ? wanted : { ...wanted, labels };
}
