import type { FlowDocument } from "../../engine/config/flow-document.ts";
import type { Invocation } from "../invocation.ts";
import { faultIn } from "../jobs/fault-in.ts";
import { nameOf, readDocumentFile, refuseOtherKind } from "../jobs/spec-file.ts";
import { withTypes } from "../jobs/typed-jobs.ts";
import type { Uploads } from "../upload/uploads.ts";
import type { World } from "../world.ts";

/** Reads a flow's jobs from a file or standard input. */
export async function readFlowFile(
  file: string,
  asked: { readonly invocation: Invocation; readonly world: World; readonly uploads: Uploads },
): Promise<FlowDocument> {
  const read = await readDocumentFile(file, asked.world);
  refuseOtherKind(read.value, file, ["schedules", "templates", "run", "command"]);
  const typed = await withTypes(read, { ...asked, where: nameOf(file) });
  const document = await asked.uploads.packDocument(typed, file);
  const { parseFlow } = await import("../../engine/config/flow-document.ts");
  const flow = parseFlow(document.value, document.written);
  if (flow.ok) return flow.value;
  throw faultIn(document, [], { where: nameOf(file), fault: flow.error });
}
