/** `what` is the same for all violations of one kind. */
export type Violation = {
  readonly promise: "no loss" | "no repeat" | "quiet" | "messages" | "recovery";
  readonly what: string;
  readonly detail: string;
};
