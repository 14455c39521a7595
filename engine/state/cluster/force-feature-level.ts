import type { LogCommand } from "../log-command.ts";

type ForceFeatureLevel = {
  readonly kind: "force-feature-level";
  readonly featureLevel: number;
  readonly trustedSince: number;
};

/**
 * Raises an older cluster to `OLDEST_LEVEL` without its absent nodes (ADR-0170). It is a kind of its
 * own, so that an old release stops at it instead of ignoring a field and diverging.
 *
 * Unlike other commands, it is proposed below its level. The frozen machine applies it there.
 */
export const FORCE_FEATURE_LEVEL: LogCommand<ForceFeatureLevel, "forceFeatureLevel"> = {
  kind: "force-feature-level",
  level: 15,
  describe: ({ featureLevel }) =>
    `raise the feature level to ${featureLevel} without the absent nodes`,
  apply: (applying) => applying.done(true),
};
