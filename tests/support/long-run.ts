/** Set by `scripts/test long`, which repeats a few files at a size that is too slow for every run. */
export const isLongRun = process.env["NL_TEST_LONG"] === "1";
