import { bubblewrapSandbox } from "../../engine/task-host/drivers/process/bubblewrap.ts";
import { unshareSandbox } from "../../engine/task-host/drivers/process/unshare.ts";

/** Both keep the same promises. Each name is also a requirement of `isMissing`. */
export const SANDBOXES = [
  ["unshare", unshareSandbox],
  ["bubblewrap", bubblewrapSandbox],
] as const;
