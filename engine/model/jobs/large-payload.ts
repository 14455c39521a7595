import { paddingAfter, TAR_END_BYTES, tarHeader } from "../../lib/files/tar-header.ts";
import { WORK_DIRECTORY } from "../files/artifact-paths.ts";
import type { JobSpec } from "../job-spec.ts";

/** A payload that is too large for the log is sent as the only file of an uploaded directory. */

const READ_AS_INPUT = `${WORK_DIRECTORY}/payload`;

type Carried = {
  /** The file's name within the directory. */
  readonly name: string;
  /** The spec, rewritten to read the payload from that file. */
  readonly spec: JobSpec;
};

/** The destination is a path or `stdin`. Returns null if an upload cannot deliver it there. */
export function carryLargePayload(spec: JobSpec, target: string): Carried | null {
  const { command, image, entrypoint } = spec;
  if (target.startsWith(`${WORK_DIRECTORY}/`)) {
    return { name: target.slice(WORK_DIRECTORY.length + 1), spec };
  }
  // An image may have no shell, or its entrypoint may not run one.
  if (target !== "stdin" || image !== "" || entrypoint.length > 0) return null;
  // Only the relative path also works without a sandbox.
  const line = `exec "$@" <${spec.workdir === "" ? "payload" : READ_AS_INPUT}`;
  return { name: "payload", spec: { ...spec, command: ["sh", "-c", line, "sh", ...command] } };
}

/** The directory as a tar. The same payload gives the same bytes. */
export function payloadTar({ name }: Carried, payload: Uint8Array): Uint8Array {
  const entry = { name, link: "", size: payload.length, isExecutable: true, modifiedMillis: 0 };
  const rest = Buffer.alloc(paddingAfter(payload.length) + TAR_END_BYTES);
  return Buffer.concat([...tarHeader(entry), payload, rest]);
}
