import { useState } from "react";
import type { Template } from "../../../client/client.ts";
import { startFlow } from "../actions.ts";
import { ParameterForm } from "../forms/parameter-form.tsx";
import { useRequest } from "../use-request.ts";

/** The templates that hold a flow, each with a form to run it. */
export function FlowTemplates() {
  const listed = useRequest<{ readonly templates: readonly Template[] }>("/v1/templates", "");
  const [chosen, setChosen] = useState<Template | null>(null);
  const flows = (listed.value?.templates ?? []).filter(({ isFlow }) => isFlow);
  if (flows.length === 0) return null;
  return (
    <section aria-label="Flow templates">
      <h2>Run a flow</h2>
      <ul className="flow-templates">
        {flows.map((template) => (
          <li key={template.name}>
            <button type="button" onClick={() => setChosen(template)}>
              {template.name}
            </button>{" "}
            <span className="muted">{template.description}</span>
          </li>
        ))}
      </ul>
      {chosen === null ? null : (
        <ParameterForm
          title={`Run ${chosen.name}`}
          parameters={chosen.parameters}
          command={`nl flow run --type ${chosen.name}`}
          onRun={(parameters, key) =>
            startFlow("/v1/flows", { type: chosen.name, parameters }, key)
          }
          onClose={() => setChosen(null)}
        />
      )}
    </section>
  );
}
