/** The result of one check on this machine. */
export type Finding = {
  /** A stable name that programs rely on. */
  readonly check: string;
  /** `warning`: jobs run, but something is missing. `failure`: no job runs until it is fixed. */
  readonly state: "ok" | "warning" | "failure";
  readonly detail: string;
  /** The command that fixes it; empty if there is nothing to fix or `detail` explains how. */
  readonly fix: string;
};

export const fine = (check: string, detail: string): Finding => ({
  check,
  state: "ok",
  detail,
  fix: "",
});

export const warning = (check: string, detail: string, fix = ""): Finding => ({
  check,
  state: "warning",
  detail,
  fix,
});

export const failure = (check: string, detail: string, fix = ""): Finding => ({
  check,
  state: "failure",
  detail,
  fix,
});
