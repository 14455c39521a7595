import { nodeLabelError } from "../../../engine/documents/jobs/sandbox-rules.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { UsageError } from "../../cli/usage-error.ts";

/** Labels that nl sets itself: `node` on every node, and `nl.*` for what jobs may use there. */
const RESERVED = /^(?:node$|nl\.)/;

/** `KEY=VALUE`, or `KEY` alone. */
export function labelFlags(invocation: Invocation): Readonly<Record<string, string>> {
  const labels = invocation.list("label").map((text) => {
    const [name = "", ...value] = text.split("=");
    if (nodeLabelError("label", [text]) !== null) {
      throw new UsageError(`--label: "${text}" is not KEY=VALUE`, "--label gpu=a100");
    }
    if (RESERVED.test(name)) {
      throw new UsageError(`--label: ${name} is reserved`, "choose another name");
    }
    return [name, value.join("=")] as const;
  });
  return Object.fromEntries(labels);
}
