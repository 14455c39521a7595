import { isMapping } from "../../lib/collections/is-mapping.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { TYPE_LABEL, VERSION_LABEL } from "../../model/jobs/template-labels.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { definitionOf } from "../../records/definition.ts";
import { type Fields, type SpecDocument, type Written, writtenUnder } from "../document-error.ts";
import { mapping } from "../flows/each-job.ts";
import { type SpecError, specError } from "../jobs/spec-error.ts";
import { isReturnedJob } from "../returned-records.ts";
import type { Template } from "./template.ts";
import { valueText } from "./written-values.ts";

/** `version` is empty for a template defined in the same document, which is not yet applied. */
type Found = { readonly template: Template; readonly version: string };

/** Fetches the cluster's template with this name; version 0 is built in. */
type FetchTemplate = (
  name: string,
) => Promise<Result<{ readonly definition: string; readonly version: number }, NlError>>;

export type FindTemplate = (name: string) => Promise<Result<Found, TemplateTypeError>>;

export type TemplateTypeError =
  | { readonly kind: "written"; readonly path: readonly string[]; readonly cause: SpecError }
  /** An error returned by the cluster. */
  | { readonly kind: "refused"; readonly error: NlError };

/** The error with its whole path as its field. */
export const placedError = ({
  path,
  cause,
}: TemplateTypeError & { kind: "written" }): SpecError => ({
  ...cause,
  field: [...path, cause.field].filter(Boolean).join("."),
});

/** Fetches each template once: thousands of jobs may have the same type. */
export function templatesBy(fetchTemplate: FetchTemplate): FindTemplate {
  const known = new Map<string, Found>();
  return async (name) => {
    const before = known.get(name);
    if (before !== undefined) return ok(before);
    const answer = await fetchTemplate(name);
    if (!answer.ok) return err({ kind: "refused", error: answer.error });
    const { definition, version } = answer.value;
    const { readTemplate } = await import("./template.ts");
    const template = readTemplate(definition);
    if (!template.ok) return err({ kind: "refused", error: unreadable(name, template.error) });
    const found = { template: template.value, version: version === 0 ? "nl" : `${version}` };
    known.set(name, found);
    return ok(found);
  };
}

/** The template was written by a newer version of nl. */
const unreadable = (name: string, { field, message, suggestion }: SpecError): NlError =>
  nlError("invalid_spec", `template ${name}: ${field} ${message}`, suggestion);

/**
 * Expands a job file that has `type: NAME`, and converts a job or a spec that nl returned. Any other
 * document is returned unchanged.
 */
export async function withTypes(
  document: SpecDocument,
  find: FindTemplate,
): Promise<Result<SpecDocument, TemplateTypeError>> {
  const { value, written } = document;
  if (!isMapping(value)) return ok(document);
  if (isReturnedJob(value)) {
    const { returnedJobFile } = await import("../jobs/returned-spec.ts");
    const file = returnedJobFile(value);
    if (!file.ok) return err({ kind: "written", path: [], cause: file.error });
    return ok({ ...document, value: file.value });
  }
  if (value["type"] === undefined) return ok(document);
  const typed = await typedJob(value, { written, path: [], find, hasName: false });
  return typed.ok ? ok({ ...document, value: typed.value }) : typed;
}

type TypedJobContext = {
  readonly written: Written;
  readonly path: readonly string[];
  readonly find: FindTemplate;
  /** In a flow or a schedule, a job is named by its key. */
  readonly hasName: boolean;
};

/**
 * Renders the job's template with its `parameters` and `payload`. The job's own fields override
 * the template's.
 */
export async function typedJob(
  { type, parameters = {}, payload, ...own }: Fields,
  { written, path, find, hasName }: TypedJobContext,
): Promise<Result<Fields, TemplateTypeError>> {
  const wrong = (cause: SpecError): Result<never, TemplateTypeError> =>
    err({ kind: "written", path, cause });
  if (typeof type !== "string") return wrong(specError("type", "must be the name of a template"));
  if (!isMapping(parameters)) {
    return wrong(specError("parameters", "must be a mapping", "parameters: {width: 200}"));
  }
  if (typeof payload === "string" && !payload.isWellFormed()) {
    return wrong(
      specError("payload", "is not valid UTF-8", "send binary data with --payload FILE"),
    );
  }
  const found = await find(type);
  if (!found.ok) return found;
  const [{ isFlowTemplate }, { renderTemplate }] = await Promise.all([
    import("./template.ts"),
    import("./render-template.ts"),
  ]);
  const { template, version } = found.value;
  if (isFlowTemplate(template)) {
    const message = `template ${type} is a flow, not a single job`;
    return wrong(specError("type", message, `nl flow run --type ${type}`));
  }
  const payloadSource = writtenUnder(written, ...path, "payload");
  const spec = renderTemplate(template, {
    parameters: givenTexts(parameters, writtenUnder(written, ...path)),
    payload: payload === undefined ? null : Buffer.from(valueText(payload, payloadSource)),
  });
  if (!spec.ok) return wrong(inDocument(spec.error, template, parameters));
  const fields = definitionOf(specToMessage(spec.value));
  const labels = { ...mapping(fields["labels"]), ...labelsOfType(type, version) };
  const called = template.job["name"] === undefined ? type.split("@")[0] : fields["name"];
  const name = hasName ? {} : { name: called };
  return ok({ ...name, ...overlaid({ ...fields, labels }, own) });
}

/** The values in a `parameters` mapping, as they were written. */
export const givenTexts = (parameters: Fields, written: Written): Record<string, string> =>
  Object.fromEntries(
    Object.entries(parameters).map(([name, value]) => [
      name,
      valueText(value, writtenUnder(written, "parameters", name)),
    ]),
  );

export const labelsOfType = (type: string, version: string): Fields => ({
  [TYPE_LABEL]: type.split("@")[0],
  ...(version && { [VERSION_LABEL]: version }),
});

/** `command` and `run` are alternatives, so either one overrides both. */
function overlaid({ name: _, run, command, ...given }: Fields, own: Fields): Fields {
  const runs = own["run"] ?? own["command"];
  const program = runs !== undefined ? {} : run === undefined ? { command } : { run };
  const merged = ["env", "labels"].flatMap((field) =>
    own[field] === undefined || isMapping(own[field])
      ? [[field, { ...mapping(given[field]), ...mapping(own[field]) }]]
      : [],
  );
  return { ...given, ...program, ...own, ...Object.fromEntries(merged) };
}

/** Rewords an error for a document, where a parameter is a field rather than a flag. */
function inDocument(cause: SpecError, { parameters }: Template, given: Fields): SpecError {
  const [name = ""] = cause.field.split(".");
  if (parameters.some((one) => one.name === name)) {
    return specError(`parameters.${name}`, cause.message, `parameters: {${name}: …}`);
  }
  if (Object.hasOwn(given, name)) return { ...cause, field: `parameters.${name}` };
  return {
    ...cause,
    field: "type",
    message: `does not produce a valid job: ${cause.field}: ${cause.message}`,
  };
}
