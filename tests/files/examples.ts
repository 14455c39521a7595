import type { History } from "./history.ts";

/** The short form: each writer once, and each way in which leftovers are treated. */
export const EXAMPLES: readonly History[] = [
  { writer: "cp -p", names: "fixed", hasRareFile: true, nights: [{}, {}] },
  { writer: "make", names: "fixed", hasChmod: true, nights: [{}, {}] },
  {
    writer: "redirection",
    names: "clock",
    declares: true,
    hasRetry: true,
    nights: [{ failure: "within" }, {}],
  },
  {
    writer: "rsync",
    names: "dated",
    declares: true,
    hasDailyChmod: true,
    nights: [{}, { failure: "load" }, {}],
  },
  {
    writer: "mv",
    names: "dated",
    carries: true,
    nights: [{ failure: "within", isRepaired: true }, {}],
  },
  {
    writer: "cp -n",
    names: "dated",
    cleanup: "drain",
    nights: [{ failure: "load" }, { isRenamed: true }],
  },
  { writer: "cp -n", names: "dated", carries: true, nights: [{ isTrial: true }, {}] },
  { writer: "redirection", names: "dated", nights: [{ isTrial: true }, {}] },
  {
    writer: "redirection",
    names: "dated",
    hasRetry: true,
    nights: [{ isTrial: true, failure: "after" }, {}],
  },
  { writer: "rename", names: "dated", nights: [{}, { failure: "after" }, {}] },
];
