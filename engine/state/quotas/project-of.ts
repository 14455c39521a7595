import { labelOf } from "../jobs/spec-texts.ts";
import { PROJECT_LABEL } from "./quota.ts";

const KEY = new TextEncoder().encode(PROJECT_LABEL);

/** `project=NAME`, when canonical spec bytes have this label; else empty. */
export function projectOf(spec: Uint8Array): string {
  const name = labelOf(spec, KEY);
  return name === null ? "" : `${PROJECT_LABEL}=${name}`;
}
