import type { Client } from "../../engine/client/client.ts";
import type { SpecDocument } from "../../engine/documents/document-error.ts";
import type { SpecError } from "../../engine/documents/jobs/spec-error.ts";
import { templatesBy, withTypes as typed } from "../../engine/documents/templates/typed-jobs.ts";
import type { Invocation } from "../cli/invocation.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { locateError } from "../jobs/submit/locate-error.ts";
import { rejection } from "../jobs/submit/spec-values.ts";

type Asked = { readonly invocation: Invocation; readonly world: World; readonly where: string };

/** Applies the template to each job of the document that has `type: NAME`. */
export async function withTypes(document: SpecDocument, asked: Asked): Promise<SpecDocument> {
  const find = templatesBy((name) => withClient(asked, (client) => client.getTemplate(name)));
  const { where } = asked;
  return orThrow(await typed(document, find), (path, fault) =>
    locateError(document, path, { where, fault }),
  );
}

/** Like `withTypes` for the lines of a file; each template is fetched once. */
export function typesOfLines(
  client: Pick<Client, "getTemplate">,
): (document: SpecDocument) => Promise<SpecDocument> {
  const find = templatesBy((name) => client.getTemplate(name));
  return async (document) => orThrow(await typed(document, find), (_, fault) => rejection(fault));
}

function orThrow(
  whole: Awaited<ReturnType<typeof typed>>,
  failureOf: (path: readonly string[], fault: SpecError) => NlFailure,
): SpecDocument {
  if (whole.ok) return whole.value;
  const { error } = whole;
  throw error.kind === "refused" ? new NlFailure(error.error) : failureOf(error.path, error.fault);
}
