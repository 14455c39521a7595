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

const finding =
  (state: Finding["state"]) =>
  (check: string, detail: string, fix = ""): Finding => ({ check, state, detail, fix });

export const fine = finding("ok");
export const warning = finding("warning");
export const failure = finding("failure");
