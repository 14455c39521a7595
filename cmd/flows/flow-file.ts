import type { FlowDocument } from "../../engine/documents/flows/flow-document.ts";
import type { Invocation } from "../cli/invocation.ts";
import type { World } from "../cli/world.ts";
import { locateError } from "../jobs/submit/locate-error.ts";
import { nameOf, readDocumentFile, rejectOtherKind } from "../jobs/submit/spec-file.ts";
import { withTypes } from "../templates/typed-jobs.ts";
import type { Uploads } from "../uploads/uploads.ts";

/** Reads a flow's jobs from a file or standard input. */
export async function readFlowFile(
  file: string,
  asked: { readonly invocation: Invocation; readonly world: World; readonly uploads: Uploads },
): Promise<FlowDocument> {
  const read = await readDocumentFile(file, asked.world);
  rejectOtherKind(read.value, file, ["schedules", "templates", "run", "command"]);
  const typed = await withTypes(read, { ...asked, where: nameOf(file) });
  const document = await asked.uploads.packDocument(typed, file);
  const { parseFlow } = await import("../../engine/documents/flows/flow-document.ts");
  const flow = parseFlow(document.value, document.written);
  if (flow.ok) return flow.value;
  throw locateError(document, [], { where: nameOf(file), fault: flow.error });
}
