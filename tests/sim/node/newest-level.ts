import type { NodeProfile } from "./node-profile.ts";

/** The level that a new or restarted node supports. */
export function newestLevel(profile: NodeProfile): number {
  const { featureLevel, isUpgraded, upgradedLevel = featureLevel + 1 } = profile;
  return isUpgraded ? upgradedLevel : featureLevel;
}
