import type { JobId } from "../../engine/model/ids.ts";
import type { ClusterView } from "../../engine/state/cluster-state.ts";
import { familyOf } from "../../engine/state/lineage/find-lineage.ts";
import type { Lineage } from "../../engine/state/lineage/lineage.ts";
import type { Run } from "../../engine/state/lineage/run.ts";
import type { World } from "./world.ts";

/** A node that has kept its families must agree with one that has just loaded a snapshot. */
export function compareFamilies(world: World): void {
  const { state } = world.nl;
  const newReruns: readonly JobId[] = [];
  const withoutCaches = new Proxy(state, {
    get(target, key) {
      const value = key === "newReruns" ? newReruns : Reflect.get(target, key);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
  for (const { id, work, subject } of world.known.values()) {
    if (subject.model.of(work.step)[0] !== work) continue;
    world.expect("a kept family", describe(state, id), describe(withoutCaches, id));
  }
}

function describe(view: ClusterView, id: JobId): unknown {
  const { lineages, members } = familyOf(view, id);
  return [[...members.keys()].sort(), lineages.map(describeLineage)];
}

function describeLineage(lineage: Lineage): unknown {
  const { firstFlow, hasWork, unfinished, runs } = lineage;
  const { progress, isComplete, sources } = lineage.latest();
  return [
    [firstFlow, hasWork, ids(unfinished), progress, isComplete, ids(sources)],
    runs.map(({ lineage: _, earlier, step, siblings, ...run }) => [
      [run, earlier?.id, step.id],
      ids(siblings),
    ]),
  ];
}

const ids = (runs: readonly Run[]): readonly JobId[] => runs.map(({ id }) => id);
