import { type OperationName, POLICIES } from "../operations.ts";

/** The user of a screen. */
export type Viewer = {
  readonly user: string;
  readonly role: string;
  /** The member, if `user` is a team. */
  readonly person?: string | undefined;
  /** The kind of credential. */
  readonly shown?: string;
};

/**
 * Whether to offer an operation, for an object of `owner` if one is given. The server decides in the
 * end, so everything is offered while the user is unknown.
 */
export function mayOffer(viewer: Viewer | null, operation: OperationName, owner?: string): boolean {
  if (viewer === null) return true;
  const grants: Readonly<Record<string, string | undefined>> = POLICIES[operation].roles;
  const access = grants[viewer.role];
  if (access !== "own") return access === "all";
  return owner === undefined || owner.replace(/^user\//, "") === viewer.user;
}
