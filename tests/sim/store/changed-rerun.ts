import { earlierSteps } from "../../../engine/api/reruns/earlier-steps.ts";
import type { RerunRequest } from "../../../engine/api/reruns/plan-rerun.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { NamedSpec } from "../../../engine/state/flows/bind-flow.ts";
import type { Flow } from "../../../engine/state/flows/flow.ts";
import type { SimRandom } from "../world/sim-random.ts";

type Request = Omit<RerunRequest, "flowId">;

export const FAILED_STEPS: Request = {
  onlyFailed: true,
  fromSteps: [],
  onlyStep: "",
  definition: null,
};

const ADDED = "added";

/** A rerun in which one step has changed, and a step that reads its files is added or removed. */
export function changedRerun(random: SimRandom, view: ClusterView, flow: Flow): Request {
  const steps = earlierSteps(view, flow);
  const others = steps.filter(({ name }) => name !== ADDED);
  const file = others.flatMap(({ name, definition: spec, isWhole }) =>
    spec !== null && isWhole ? { name, spec } : [],
  );
  const { name } = random.pick(others);
  const selection = random.pick([
    FAILED_STEPS,
    { ...FAILED_STEPS, fromSteps: [name] },
    { ...FAILED_STEPS, onlyFailed: false, onlyStep: name },
  ]);
  if (file.length < others.length) return selection;
  const changed = random.pick(file);
  const spec = { ...changed.spec, env: { ...changed.spec.env, VERSION: `${random.below(3)}` } };
  const definition = file.map((step) => (step === changed ? { ...step, spec } : step));
  const added = others.length === steps.length ? [stepAfter(random.pick(file))] : [];
  return { ...selection, definition: [...definition, ...added] };
}

const stepAfter = ({ name, spec }: NamedSpec): NamedSpec => ({
  name: ADDED,
  spec: { ...spec, name: ADDED, array: null, after: [{ job: name, when: "success" }] },
});
