import { LIMITS } from "../../model/limits.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { TEMPLATE, versionId } from "./template.ts";

type RemoveTemplate = { readonly kind: "remove-template"; readonly name: string };

export const REMOVE_TEMPLATE: LogCommand<RemoveTemplate, "removeTemplate"> = {
  kind: "remove-template",
  level: 3,
  describe: ({ name }) => `remove template ${name}`,
  apply: applyRemoveTemplate,
};

/** Also removes previous versions. Existing jobs have their own specs and are not affected. */
function applyRemoveTemplate(applying: Applying, { name }: RemoveTemplate): Outcome {
  const templates = applying.state.records(TEMPLATE);
  const known = templates.get(name);
  if (known === undefined) return applying.reject({ kind: "unknown-template", name });
  applying.remove(TEMPLATE, name);
  for (let back = 1; back <= LIMITS.formerTemplateVersions; back++) {
    const former = versionId(name, known.version - back);
    if (templates.has(former)) applying.remove(TEMPLATE, former);
  }
  return applying.done();
}
