import type { SpecDocument } from "../../engine/documents/document-error.ts";
import type { FlowDocument } from "../../engine/documents/flows/flow-document.ts";
import { UsageError } from "../cli/usage-error.ts";
import { inputName, readDocumentFile, rejectOtherKind } from "../jobs/submit/spec-file.ts";
import { checkParameters } from "../templates/check-parameters.ts";
import { readParameters } from "../templates/type-flags.ts";
import { clusterTemplates, orLocate } from "../templates/typed-jobs.ts";
import type { UploadContext } from "../uploads/uploads.ts";

/** Reads a flow from its file, standard input or `--type`, with the values of `-p`. */
export async function readFlowFile(context: UploadContext): Promise<FlowDocument> {
  const given = readParameters(context.invocation.list("param"));
  const { document, where } = await readFlowDocument(context);
  const { readFlow } = await import("../../engine/documents/flows/read-flow.ts");
  const { value, written } = document;
  const flow = await readFlow(value, { written, given, find: clusterTemplates(context) });
  return orLocate(flow, document, { where });
}

async function readFlowDocument({
  invocation,
  world,
  uploads,
}: UploadContext): Promise<{ readonly document: SpecDocument; readonly where: string }> {
  const [file] = invocation.positionals;
  const type = invocation.text("type");
  if (file === undefined) {
    if (type === null)
      throw new UsageError("no flow specified", "nl flow run FILE, or --type NAME");
    if (invocation.isSet("here")) {
      const hint = `review it first: nl template render ${type} >flow.yaml`;
      throw new UsageError("--here cannot be used with --type", hint);
    }
    const document = { value: { type }, written: () => null, lineOf: () => 0 };
    return { document, where: `template ${type}` };
  }
  if (type !== null) throw new UsageError("--type cannot be used with a file", "use one of them");
  const read = await readDocumentFile(file, world);
  rejectOtherKind(read.value, file, ["schedules", "templates", "run", "command"]);
  checkParameters(read, inputName(file), world);
  // Before templates and values are applied: neither may name a directory of this machine.
  return { document: await uploads.packDocument(read, file), where: inputName(file) };
}
