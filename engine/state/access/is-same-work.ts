import { isSameBytes } from "../store/spec-table.ts";
import { restrictSpec } from "./restricted-spec.ts";

/** Whether two specs are equal as their users wrote them. */
export const isSameWork = (one: Uint8Array, other: Uint8Array): boolean =>
  isSameBytes(one, other) || isSameBytes(restrictSpec(one), restrictSpec(other));
