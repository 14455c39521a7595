import type { UnixMillis } from "../../model/ids.ts";
import { bootId, bootMillis } from "../lease/boot-clock.ts";
import type { Ending } from "./task-end.ts";

export type Began = {
  /** Wall-clock time, for display. */
  readonly at: UnixMillis;
  /** Boot-clock time, which cannot be set and so measures how long a task has run. */
  readonly atBootMillis: number;
  readonly bootId: string;
  /** Why nl has since asked the task to stop, or null. */
  readonly ending: Ending | null;
};

export const beganNow = (at: UnixMillis): Began => ({
  at,
  atBootMillis: bootMillis(),
  bootId: bootId(),
  ending: null,
});
