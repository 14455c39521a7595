import { JobSpec as WireSpec } from "../../../proto/gen/nl/v1/spec.ts";
import { toBytes } from "../../lib/bytes/to-bytes.ts";
import { err, orNull, type Result } from "../../lib/result.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { specFromMessage, specToMessage } from "../../model/wire/spec-message.ts";

/** The canonical bytes of a spec: maps are written in key order, so equal specs give equal bytes. */
export function encodeSpec(spec: JobSpec): Uint8Array {
  const message = specToMessage(spec);
  message.env = sorted(message.env);
  message.labels = sorted(message.labels);
  return toBytes(WireSpec, message);
}

/** The error is one sentence. Decoding is not validation: `engine/documents` has the schema. */
export function decodeSpec(bytes: Uint8Array): Result<JobSpec, string> {
  const wire = orNull(() => WireSpec.decode(bytes));
  return wire === null ? err("the spec's bytes are not a JobSpec message") : specFromMessage(wire);
}

function sorted(map: Readonly<Record<string, string>>): Record<string, string> {
  const copy: Record<string, string> = {};
  for (const key of Object.keys(map).sort()) copy[key] = map[key] ?? "";
  return copy;
}
