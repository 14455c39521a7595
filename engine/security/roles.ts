import { type Access, type Grants, POLICIES, POLICIES_BY_PATH } from "../model/operations.ts";
import type { Principal } from "./identity.ts";

/** The roles column of the table of operations, for the manual and the tests. */
export const TABLE: readonly { readonly operation: string; readonly grants: Grants }[] =
  Object.entries(POLICIES).map(([operation, { roles }]) => ({ operation, grants: roles }));

/** The access that `principal` has to a gRPC path. An unknown path is denied. */
export function accessOf(principal: Principal, method: string): Access {
  return POLICIES_BY_PATH.get(method)?.roles[columnOf(principal)] ?? "none";
}

function columnOf(principal: Principal): keyof Grants {
  if (principal.kind === "user") return principal.role;
  return principal.isWorker === true ? "worker" : "server";
}

/** Whether `principal` may call the method at all. For `own`, the handler must still check the owner. */
export const mayCall = (principal: Principal, method: string): boolean =>
  accessOf(principal, method) !== "none";
