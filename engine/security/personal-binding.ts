import type { PersonalBinding, Principal } from "./identity.ts";

/** The fields of a node's record that a personal worker's certificate repeats. */
export type BoundNode = { readonly owner?: string | undefined; readonly storeId?: string };

export const bindingOf = ({ owner, storeId = "" }: BoundNode): PersonalBinding | undefined =>
  owner === undefined ? undefined : { owner, storeId };

/** Whether a certificate fits the record with its name. Only an ordinary node may have no record. */
export function matchesRecord(
  presented: PersonalBinding | undefined,
  node: BoundNode | undefined,
): boolean {
  const recorded = node && bindingOf(node);
  return presented?.owner === recorded?.owner && presented?.storeId === recorded?.storeId;
}

export const isPersonalCaller = (principal: Principal): boolean =>
  principal.kind === "node" && principal.personal !== undefined;
