import { createContext, type ReactNode, useContext } from "react";
import type { OperationName } from "../../model/operations.ts";
import { mayOffer, mayUseAccount, type Viewer } from "../../model/users/may-offer.ts";

/** Null until the server has named the user. */
export const CurrentUser = createContext<Viewer | null>(null);

type AllowedProps = {
  readonly to: OperationName;
  readonly owner?: string;
  /** The schedule that the object is, or is a run of. */
  readonly schedule?: string | undefined;
  /** The operation starts a job with `here`, which runs as the Unix account of `owner`. */
  readonly usesAccount?: boolean;
  /** What a user without the permission sees instead. */
  readonly otherwise?: ReactNode;
  readonly children: ReactNode;
};

/** Shows its children only to a user who may call the operation. */
export function Allowed(props: AllowedProps) {
  const { to, owner, schedule, usesAccount, otherwise = null, children } = props;
  const viewer = useContext(CurrentUser);
  const isForeign = usesAccount && !mayUseAccount(viewer, owner ?? "", schedule);
  return mayOffer(viewer, to, owner, schedule) && !isForeign ? children : otherwise;
}
