import { outputsPath } from "../../model/files/artifact-paths.ts";
import { plainPath } from "../../model/files/plain-path.ts";
import { type JobSpec, STDOUT_RESULT } from "../../model/job-spec.ts";
import { type SpecError, specError } from "./spec-error.ts";

/** Next to `artifacts`, `outputs: optional` gives no directory, and only lets the files be missing. */
export function withOptionalArtifacts(spec: JobSpec): JobSpec {
  if (spec.artifacts.length === 0)
    return spec.mayLackArtifacts ? { ...spec, mayLackArtifacts: false } : spec;
  return spec.outputs === "optional" ? { ...spec, outputs: "", mayLackArtifacts: true } : spec;
}

export function checkOutputs(spec: JobSpec): SpecError | null {
  const { outputs, artifacts, result, volumes } = spec;
  if (outputs === "") return null;
  if (artifacts.length > 0) {
    return specError(
      "artifacts",
      "cannot be used with outputs: required",
      "remove it, and copy the files to $NL_OUTPUTS",
    );
  }
  if (result !== STDOUT_RESULT && /^(?:\/|\$\{?NL_OUTPUTS)/.test(result)) {
    return specError("result", "must be relative to $NL_OUTPUTS", "result: summary.json");
  }
  const path = outputsPath(spec);
  const volume = volumes.find(({ target }) => overlaps(`${plainPath(target)}/`, `${path}/`));
  if (volume === undefined) return null;
  const why = `${volume.target} overlaps $NL_OUTPUTS, which is ${path}`;
  return specError("volumes", why, "mount it at another path");
}

const overlaps = (one: string, other: string): boolean =>
  one.startsWith(other) || other.startsWith(one);
