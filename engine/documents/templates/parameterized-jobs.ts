import { isMapping } from "../../lib/collections/is-mapping.ts";
import type { Fields } from "../document-error.ts";
import { mapping, STEP_PARTS } from "../flows/each-job.ts";

/** A template, flow or schedule that declares parameters, or one of its steps or its `defaults`. */
export type ParameterizedJob = {
  readonly fields: Fields;
  readonly path: readonly string[];
  readonly isStep: boolean;
  readonly names: ReadonlySet<string>;
};

/** The parts of any file, valid or not, in which `${name}` can be a placeholder. */
export function parameterizedJobs(document: unknown): readonly ParameterizedJob[] {
  const named = members(mapping(document), ["templates", "schedules"]);
  return [{ fields: mapping(document), path: [] }, ...named].flatMap(({ fields: owner, path }) => {
    const { parameters, defaults } = owner;
    if (!Array.isArray(parameters)) return [];
    const names = new Set(parameters.map((declared) => String(mapping(declared)["name"])));
    const steps = [
      { fields: mapping(defaults), path: ["defaults"] },
      ...members(owner, STEP_PARTS),
    ];
    return [
      { fields: owner, path, isStep: false, names },
      ...steps.map((step) => ({ ...step, path: [...path, ...step.path], isStep: true, names })),
    ];
  });
}

const members = (
  fields: Fields,
  parts: readonly string[],
): readonly Pick<ParameterizedJob, "fields" | "path">[] =>
  parts.flatMap((part) =>
    Object.entries(mapping(fields[part])).flatMap(([name, member]) =>
      isMapping(member) ? { fields: member, path: [part, name] } : [],
    ),
  );
