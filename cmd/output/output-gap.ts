import type { OutputChunk } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { formatCount } from "../../engine/ui/view/format.ts";

type Gap = Pick<OutputChunk, "skippedBytes" | "skippedCause" | "nodeId">;

export const hasGap = ({ skippedBytes, skippedCause }: Gap): boolean =>
  skippedBytes > 0 || skippedCause !== "";

/** How many bytes of a job's output are missing, and why. */
export const gapSentence = (gap: Gap): string =>
  gap.skippedBytes === 0
    ? `the rest of the output is missing${describeGapCause(gap)}`
    : `${formatCount(gap.skippedBytes)} bytes of the output were not kept${describeGapCause(gap)}`;

function describeGapCause({ skippedCause, nodeId }: Gap): string {
  const node = cleanLine(nodeId);
  switch (skippedCause) {
    case "limit":
      return ": the job exceeded its output limit (raise it with --output-keep)";
    case "disk-full":
      return `: the disk of ${node} was full`;
    case "quota":
      return `: ${node} deleted output to free disk space`;
    case "damaged":
      return `: the output files on ${node} are damaged`;
    case "cut-off":
      return `: ${node} was disconnected`;
    default:
      return "";
  }
}
