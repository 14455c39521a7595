import { chmodSync } from "node:fs";
import { join } from "node:path";

export const CALL_PROBE_TITLE =
  "a task lists interfaces and traces its child, but changes no interface and cannot reach process 1";

/** The output of `call-probe.c` in every sandbox. */
export const ALLOWED_BY_PROBE = "list interfaces\nread its child\ntrace its child\n";

/** Returns the path of the program. A static one runs in any image. */
export function buildCallProbe(directory: string, linking: "-static" | "-pie" = "-static"): string {
  const program = join(directory, "call-probe");
  const source = join(import.meta.dir, "call-probe.c");
  const { success, stderr } = Bun.spawnSync(["gcc", linking, "-o", program, "-std=gnu23", source]);
  if (!success) throw new Error(`${stderr}`);
  chmodSync(program, 0o755);
  return program;
}
