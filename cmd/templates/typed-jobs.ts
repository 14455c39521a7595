import type { Client } from "../../engine/client/client.ts";
import type { SpecDocument } from "../../engine/documents/document-error.ts";
import type { SpecError } from "../../engine/documents/jobs/spec-error.ts";
import {
  type FindTemplate,
  type TemplateTypeError,
  templatesBy,
  withTypes as typed,
} from "../../engine/documents/templates/typed-jobs.ts";
import type { Result } from "../../engine/lib/result.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { locateError } from "../jobs/submit/locate-error.ts";
import { rejection } from "../jobs/submit/spec-values.ts";

export const clusterTemplates = (context: CommandContext): FindTemplate =>
  templatesBy((name) => withClient(context, (client) => client.getTemplate(name)));

/** Applies the template of a job file that has `type: NAME`. */
export async function withTypes(
  document: SpecDocument,
  context: CommandContext & { readonly where: string },
): Promise<SpecDocument> {
  return orLocate(await typed(document, clusterTemplates(context)), document, context);
}

/** Throws an error with its line. `keyPath` is the path of the part of the document that was read. */
export const orLocate = <T>(
  read: Result<T, TemplateTypeError>,
  document: Pick<SpecDocument, "lineOf">,
  { where, keyPath = [] }: { readonly where: string; readonly keyPath?: readonly string[] },
): T =>
  orThrow(read, (path, error) => locateError(document, [...keyPath, ...path], { where, error }));

/** Like `withTypes` for the lines of a file; each template is fetched once. */
export function typesOfLines(
  client: Pick<Client, "getTemplate">,
): (document: SpecDocument) => Promise<SpecDocument> {
  const find = templatesBy((name) => client.getTemplate(name));
  return async (document) => orThrow(await typed(document, find), (_, error) => rejection(error));
}

function orThrow<T>(
  whole: Result<T, TemplateTypeError>,
  failureOf: (path: readonly string[], error: SpecError) => NlFailure,
): T {
  if (whole.ok) return whole.value;
  const { error } = whole;
  throw error.kind === "refused" ? new NlFailure(error.error) : failureOf(error.path, error.cause);
}
