import type { OperationName } from "../operations.ts";
import { isSharedOperation } from "./shared-operations.ts";
import { USER_GRANTS } from "./user-grants.ts";

/** The user of a screen. */
export type Viewer = {
  readonly user: string;
  readonly role: string;
  /** The member, if `user` is a team. */
  readonly person?: string | undefined;
  /** The kind of credential. */
  readonly shown?: string;
  /** The owners of the schedules that are shared with the user, by schedule. */
  readonly shared?: { readonly owners: Readonly<Record<string, string>> } | undefined;
};

/**
 * Whether to offer an operation, for an object of `owner` if one is given, which may be
 * `schedule` or one of its runs. The server decides in the end, so everything is offered while the user is unknown.
 */
export function mayOffer(
  viewer: Viewer | null,
  operation: OperationName,
  owner?: string,
  schedule = "",
): boolean {
  if (viewer === null) return true;
  const isShared = owner !== undefined && isSharedWith(viewer, owner, schedule);
  if (isShared && isSharedOperation(operation, viewer.role)) return true;
  const access = USER_GRANTS[operation]?.[viewer.role];
  if (access !== "own") return access === "all";
  return owner === undefined || owner.replace(/^user\//, "") === viewer.user;
}

/** No role lets a user start a job with `here` of another user. Only sharing its schedule does. */
export const mayUseAccount = (viewer: Viewer | null, owner: string, schedule = ""): boolean =>
  viewer === null ||
  owner.replace(/^user\//, "") === viewer.user ||
  isSharedWith(viewer, owner, schedule);

const isSharedWith = (viewer: Viewer, owner: string, schedule: string): boolean =>
  viewer.shared?.owners[schedule] === `user/${owner.replace(/^user\//, "")}`;
