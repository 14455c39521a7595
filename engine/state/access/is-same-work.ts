import { isSameBytes } from "../store/spec-table.ts";
import { markSpec } from "./restricted-spec.ts";

/** Whether two specs are equal as their users wrote them. */
export const isSameWork = (one: Uint8Array, other: Uint8Array): boolean =>
  isSameBytes(one, other) || isSameBytes(markSpec(one, "lesser"), markSpec(other, "lesser"));
