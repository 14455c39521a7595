import { formatBytes } from "../../engine/ui/view/format.ts";

/** Shown for a value that could not be measured. */
export const UNKNOWN = "unknown";

export const coresText = (cpuMillis: number | undefined): string =>
  cpuMillis === undefined ? UNKNOWN : (cpuMillis / 1000).toFixed(2);

export const bytesText = (bytes: number | undefined): string =>
  bytes === undefined ? UNKNOWN : formatBytes(bytes);
