import { parseDescription } from "../../documents/description.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { V1_LEVEL } from "../../model/feature-level.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { needsLevel } from "../access/errors.ts";

/** Validates the description in a request for a flow. */
export function rejectDescription(
  view: ClusterView,
  { description }: { readonly description?: string | undefined },
): NlError | null {
  if (!description) return null;
  const parsed = parseDescription(description);
  return parsed.ok
    ? needsLevel(view, "a description", { level: V1_LEVEL })
    : nlError("invalid_spec", `description: ${parsed.error.message}`, parsed.error.suggestion);
}
