/** Set by `scripts/test long`, which repeats a few files at a size that is too slow for every run. */
export const isLongRun = process.env["NL_TEST_LONG"] === "1";

/** Clearing large pages takes more CPU time than it saves in a node that lives for seconds. */
export const SHORT_LIFE_SETTINGS = isLongRun ? {} : { MIMALLOC_ALLOW_THP: "0" };
