import type { Grants } from "../../model/operations.ts";

export const ADMINS: Grants = { admin: "all" };
export const OPERATORS: Grants = { admin: "all", operator: "all" };
export const SUBMITTERS: Grants = { admin: "all", operator: "all", submitter: "all" };
export const USERS: Grants = { admin: "all", operator: "all", submitter: "all", viewer: "all" };
export const OWNERS: Grants = { admin: "all", operator: "all", submitter: "own" };
/** For anything that exposes secrets: operators too are limited to their own. */
export const OWNERS_OR_ADMINS: Grants = { admin: "all", operator: "own", submitter: "own" };
export const OWNERS_ONLY: Grants = { admin: "own", operator: "own", submitter: "own" };
export const OWN_USER: Grants = { admin: "all", operator: "own", submitter: "own", viewer: "own" };
export const SERVERS: Grants = { server: "all" };
export const OWN_NODE: Grants = { server: "own", worker: "own" };
export const SERVERS_OR_OWN_NODE: Grants = { server: "all", worker: "own" };
export const USERS_AND_NODES: Grants = { ...USERS, server: "all", worker: "all" };
export const OWNERS_OR_OWN_NODE: Grants = { ...OWNERS, ...OWN_NODE };
export const ADMINS_OR_NODES: Grants = { ...ADMINS, ...SERVERS_OR_OWN_NODE };

/**
 * Gives a personal worker the access of any worker. No other grant includes it. Its owner can send
 * any request, so the handler must treat the request like a submitter's (ADR-0125).
 */
export const andPersonal = (grants: Grants): Grants =>
  grants.worker === undefined ? grants : { ...grants, personal: grants.worker };
