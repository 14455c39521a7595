import { type OperationName, POLICIES } from "../operations.ts";

type UserGrants = Readonly<Record<string, string | undefined>>;

/**
 * The access of each user role, for the operations that a user may call. The dashboard's bundle has
 * only this value, and not the larger table that it comes from.
 */
export const USER_GRANTS: Readonly<Partial<Record<OperationName, UserGrants>>> = Object.fromEntries(
  Object.entries(POLICIES).flatMap(([name, { roles }]) => {
    const { admin, operator, submitter, viewer } = roles;
    const grants = { admin, operator, submitter, viewer };
    return Object.values(grants).some(Boolean) ? [[name, grants]] : [];
  }),
);
