import { type SetJobDefaultsRequest, SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import { DEFAULT_ZONE_LEVEL, OLDEST_LEVEL } from "../../model/feature-level.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type DefaultsCalls = ReturnType<typeof defaultsCalls>;

export const defaultsCalls = (calls: UnaryCalls) => ({
  getJobDefaults: () => calls.call(SharesService.getJobDefaults, {}),
  /** Omitted fields keep their values; empty text or 0 restores the built-in default. */
  setJobDefaults: (changes: SetJobDefaultsRequest) =>
    calls.call(SharesService.setJobDefaults, changes, {
      level: changes.timezone === undefined ? OLDEST_LEVEL : DEFAULT_ZONE_LEVEL,
    }),
});
