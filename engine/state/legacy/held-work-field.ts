import type { UnixMillis } from "../../model/ids.ts";
import { flag, group, number, text } from "../store/record-fields.ts";

/** `since` and `at` are the end and the time of the first run that held it. The others are of the last. */
type HeldWork = {
  readonly since: UnixMillis;
  readonly at: UnixMillis;
  readonly detail: string;
  readonly isSuccess: boolean;
};

export const HELD_WORK = group<HeldWork>({
  since: number(),
  at: number(),
  detail: text(),
  isSuccess: flag(),
});
