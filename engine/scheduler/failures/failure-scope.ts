import type { Job } from "../../state/cluster-state.ts";
import { SpecCache } from "../../state/jobs/spec-cache.ts";
import { specOf } from "../../state/jobs/spec-of.ts";

const startNeeds = new SpecCache<string>();

/**
 * Names the jobs that a node would fail to start if it cannot start this one: those of the same
 * owner that need the same from it. The owner keeps one user's mistakes from affecting another.
 */
export function startScope({ spec, principal }: Job): string {
  let needs = startNeeds.get(spec);
  if (needs === undefined) {
    const { driver, image, here, workdir, user, network, volumes, devices, secrets } = specOf(spec);
    const sources = volumes.map(({ source }) => source).sort();
    needs = JSON.stringify([
      driver,
      image,
      here,
      workdir,
      user,
      network,
      sources,
      devices,
      secrets,
    ]);
    startNeeds.add(spec, needs);
  }
  return `${principal} ${needs}`;
}

/** Names the jobs that run the same program: the elements of its array. Empty for other jobs. */
export const programScope = ({ links }: Job): string => links?.array ?? "";
