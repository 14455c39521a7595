import type { FlowDocument } from "../../engine/documents/flows/flow-document.ts";
import type { TemplateTypeError } from "../../engine/documents/templates/typed-jobs.ts";
import { err, type Result } from "../../engine/lib/result.ts";

/** Finds a cycle or an unknown step in `after` by the server's rule, without a cluster. */
export async function rejectDependencies(
  flow: Pick<FlowDocument, "jobs"> | null,
): Promise<Result<never, TemplateTypeError> | null> {
  if (flow === null) return null;
  if (flow.jobs.length === 1 && flow.jobs[0]?.spec.after.length === 0) return null;
  const { dependencyError } = await import("../../engine/api/flows/dependency-error.ts");
  const error = dependencyError(flow);
  if (error === null) return null;
  const specError = { field: "jobs", message: error.message, suggestion: error.hint };
  return err({ kind: "written", path: [], cause: specError });
}
