import { type Access, type Grants, POLICIES_BY_PATH } from "../model/operations.ts";
import type { Principal } from "./identity.ts";

/** The access that `principal` has to a gRPC path. An unknown path is denied. */
export function accessOf(principal: Principal, method: string): Access {
  return POLICIES_BY_PATH.get(method)?.roles[columnOf(principal)] ?? "none";
}

function columnOf(principal: Principal): keyof Grants {
  if (principal.kind === "user") return principal.role;
  if (principal.personal !== undefined) return "personal";
  return principal.isWorker === true ? "worker" : "server";
}

/** Whether `principal` may call the method at all. For `own`, the handler must still check the owner. */
export const mayCall = (principal: Principal, method: string): boolean =>
  accessOf(principal, method) !== "none";
