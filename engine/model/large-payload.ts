import { paddingAfter, TAR_END_BYTES, tarHeader } from "../lib/tar-header.ts";
import { WORK_DIRECTORY } from "./artifact-paths.ts";
import type { JobSpec } from "./job-spec.ts";

/** A payload that is too large for the log travels as the only file of an uploaded directory. */

const READ_AS_INPUT = `${WORK_DIRECTORY}/payload`;

type Carried = {
  /** Within the directory. */
  readonly name: string;
  /** The job that finds it there. */
  readonly spec: JobSpec;
};

/** `place`: where the template wants it, a path or `stdin`. Null: an upload does not get there. */
export function carryLargePayload(spec: JobSpec, place: string): Carried | null {
  const { command, image, entrypoint } = spec;
  if (place.startsWith(`${WORK_DIRECTORY}/`)) {
    return { name: place.slice(WORK_DIRECTORY.length + 1), spec };
  }
  // What an image would make of a shell is not known.
  if (place !== "stdin" || image !== "" || entrypoint.length > 0) return null;
  const line = `exec "$@" <${READ_AS_INPUT}`;
  return { name: "payload", spec: { ...spec, command: ["sh", "-c", line, "sh", ...command] } };
}

/** The directory as a tar. The same payload gives the same bytes. */
export function payloadTar({ name }: Carried, payload: Uint8Array): Uint8Array {
  const entry = { name, link: "", size: payload.length, isExecutable: true, modifiedMillis: 0 };
  const rest = Buffer.alloc(paddingAfter(payload.length) + TAR_END_BYTES);
  return Buffer.concat([...tarHeader(entry), payload, rest]);
}
