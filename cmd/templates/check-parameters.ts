import type { SpecDocument } from "../../engine/documents/document-error.ts";
import { fixedFieldError } from "../../engine/documents/templates/fixed-fields.ts";
import { parameterWarnings } from "../../engine/documents/templates/parameter-warnings.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { World } from "../cli/world.ts";
import { locateError } from "../jobs/submit/locate-error.ts";

/**
 * Prints the warnings about a file's parameters. Call it before the file's paths are resolved:
 * it throws if one has a placeholder.
 */
export function checkParameters(document: SpecDocument, where: string, world: World): void {
  const error = fixedFieldError(document.value);
  if (error !== null) throw locateError(document, [], { where, error });
  for (const warning of parameterWarnings(document.value)) {
    world.err(`warning: ${cleanLine(`${where}: ${warning}`)}\n`);
  }
}
