import { limitReached, nlError } from "../../model/error-code.ts";

const jobsLeft = (count: number): string =>
  count === 1 ? "1 unfinished job" : `${count} unfinished jobs`;

export const QUOTA_REJECTIONS = {
  "over-quota": ({ principal, limit }: { readonly principal: string; readonly limit: number }) =>
    nlError(
      "overloaded",
      `${principal.replace(/^user\//, "")} has reached the quota of ${jobsLeft(limit)}`,
      "wait for jobs to finish, or ask an operator to raise the quota: nl quota set",
      1_000,
    ),
  "too-many-quotas": limitReached(
    "quotas",
    "remove one with nl quota rm USER; a quota for * covers all other users",
  ),
};
