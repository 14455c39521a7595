import { z } from "zod";
import { parameterWarnings } from "../../documents/templates/parameter-warnings.ts";

/** The part of a response that holds the warnings about the request's document. */
export const WARNINGS_SHAPE = {
  warnings: z
    .array(z.string())
    .optional()
    .describe("text that looks like a placeholder but does not get a parameter's value"),
};

export function documentWarnings(document: unknown): { readonly warnings?: readonly string[] } {
  const warnings = parameterWarnings(document);
  return warnings.length === 0 ? {} : { warnings };
}
