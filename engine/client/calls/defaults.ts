import {
  type JobDefaults,
  type SetJobDefaultsRequest,
  SharesService,
} from "../../../proto/gen/nl/v1/shares.ts";
import type { Answer } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type DefaultsCalls = {
  getJobDefaults(): Answer<JobDefaults>;
  /** Omitted fields keep their values; empty text or 0 restores the built-in default. */
  setJobDefaults(changes: SetJobDefaultsRequest): Answer<JobDefaults>;
};

export const defaultsCalls = (calls: UnaryCalls): DefaultsCalls => ({
  getJobDefaults: () => calls.call(SharesService.getJobDefaults, {}),
  setJobDefaults: (changes) => calls.call(SharesService.setJobDefaults, changes),
});
