import { OPERATIONS } from "../../proto/operations.ts";

/** `own`: only the caller's own objects; for a node, only itself and the attempts assigned to it. */
export type Access = "all" | "own" | "none";

/** The access of each user role and each kind of node. One that is not listed has none. */
export type Grants = Partial<
  Record<
    "admin" | "operator" | "submitter" | "viewer" | "server" | "worker" | "personal",
    "all" | "own"
  >
>;

/** The part of an operation's declaration that is needed without its handler. */
export type OperationPolicy = {
  readonly roles: Grants;
  /**
   * `leader`: other servers forward the call. `any`: the server that receives it. `task-host`: not
   * part of the cluster API.
   */
  readonly runsOn: "leader" | "any" | "task-host";
  /**
   * Whether a client may retry when the outcome is unknown. `safe`: read-only. `idempotent`: a
   * second call does no harm. `never`: retried only after an error that proves it had no effect.
   */
  readonly retry: "safe" | "idempotent" | "never";
  /** Omitted for a unary call. */
  readonly stream?: "server" | "bidi";
};

/** `Service.Method`, such as `Jobs.SubmitJob`. */
export type OperationName = keyof typeof OPERATIONS;

/**
 * Generated from the declarations in `engine/api`, so that clients load no server code. An RPC
 * without a declaration is denied.
 */
export const POLICIES: Readonly<Record<OperationName, OperationPolicy>> = OPERATIONS;

/** The same by gRPC path, such as `/nl.v1.Jobs/SubmitJob`. */
export const POLICIES_BY_PATH: ReadonlyMap<string, OperationPolicy> = new Map(
  Object.entries(POLICIES).map(([name, policy]) => [`/nl.v1.${name.replace(".", "/")}`, policy]),
);
