import { createContext, type ReactNode, useContext } from "react";
import type { OperationName } from "../../model/operations.ts";
import { mayOffer, type Viewer } from "../../model/users/may-offer.ts";

/** Null until the server has named the user. */
export const CurrentUser = createContext<Viewer | null>(null);

type AllowedProps = {
  readonly to: OperationName;
  readonly owner?: string;
  /** The schedule that the object is, or is a run of. */
  readonly schedule?: string | undefined;
  /** What a user without the permission sees instead. */
  readonly otherwise?: ReactNode;
  readonly children: ReactNode;
};

/** Shows its children only to a user who may call the operation. */
export function Allowed({ to, owner, schedule, otherwise = null, children }: AllowedProps) {
  return mayOffer(useContext(CurrentUser), to, owner, schedule) ? children : otherwise;
}
