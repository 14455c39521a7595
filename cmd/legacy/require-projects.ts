import { PROJECTS_LEVEL } from "../../engine/model/feature-level.ts";
import { nlFailure } from "../cli/nl-failure.ts";

/** An older server would drop the name, and a later prune without one would remove the resources. */
export function requireProjects(featureLevel: number): void {
  if (featureLevel >= PROJECTS_LEVEL) return;
  const message = `a project requires feature level ${PROJECTS_LEVEL}, but the cluster is at level ${featureLevel}`;
  throw nlFailure("refused", message, "upgrade every node: nl help upgrades");
}
