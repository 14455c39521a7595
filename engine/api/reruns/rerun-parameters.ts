import type { Remainder } from "../../../proto/gen/nl/v1/jobs.ts";
import { REDACTED } from "../../model/jobs/redacted.ts";
import { flowParameters } from "../../model/jobs/run-parameters.ts";
import { isChosenParameter } from "../../schedules/state-reads.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { NamedSpec } from "../../state/flows/bind-flow.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { maySeeValues } from "../jobs/redact-job.ts";
import type { Caller } from "../pipeline/caller.ts";

type Values = Readonly<Record<string, string>>;

type Rerun = {
  readonly earlier: readonly Job[];
  readonly steps: readonly Pick<NamedSpec, "spec">[];
};

/** The values that `--current` keeps from the jobs of a run. The others follow their defaults. */
export function chosenValues(view: ClusterView, jobs: readonly Job[]): Values {
  const isChosen = (name: string): boolean =>
    jobs.some((job) => isChosenParameter(view, job, name));
  return Object.fromEntries(Object.entries(valuesOf(jobs)).filter(([name]) => isChosen(name)));
}

/** The values of a rerun with `--current` that may differ from the defaults, or do from the run. */
export function rerunParameters(
  view: ClusterView,
  caller: Caller,
  { earlier, steps }: Rerun,
): Pick<Remainder, "parameters"> {
  const [before, chosen] = [valuesOf(earlier), chosenValues(view, earlier)];
  const isVisible = earlier.every((job) => maySeeValues(caller, job));
  const values = Object.entries(flowParameters(steps.map(({ spec }) => spec)))
    .filter(([name, value]) => Object.hasOwn(chosen, name) || value !== before[name])
    .map(([name, value]) => [name, isVisible ? value : REDACTED] as const);
  if (values.length === 0) return {};
  const kept = Object.fromEntries(values.filter(([name]) => Object.hasOwn(chosen, name)));
  const defaults = Object.fromEntries(values.filter(([name]) => !Object.hasOwn(chosen, name)));
  return { parameters: { kept, defaults } };
}

const valuesOf = (jobs: readonly Job[]): Values =>
  flowParameters(jobs.map(({ spec }) => specOf(spec)));
