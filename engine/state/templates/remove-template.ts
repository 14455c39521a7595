import type { Applying } from "../applying.ts";
import type { CommandBody, Outcome } from "../command.ts";
import { FORMER_VERSIONS_MAX } from "./put-template.ts";
import { TEMPLATE, versionId } from "./template.ts";

type RemoveTemplate = Extract<CommandBody, { kind: "remove-template" }>;

/** With its former versions. Jobs have specs of their own: they stay as they are. */
export function applyRemoveTemplate(applying: Applying, { name }: RemoveTemplate): Outcome {
  const templates = applying.state.records(TEMPLATE);
  const known = templates.get(name);
  if (known === undefined)
    return { kind: "refused", rejection: { kind: "unknown-template", name } };
  applying.remove(TEMPLATE, name);
  for (let back = 1; back <= FORMER_VERSIONS_MAX; back++) {
    const former = versionId(name, known.version - back);
    if (templates.has(former)) applying.remove(TEMPLATE, former);
  }
  return applying.done();
}
