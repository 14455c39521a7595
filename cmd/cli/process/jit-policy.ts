import type { CommandDef } from "citty";
import { resolve } from "../command.ts";

/** These run for long, and must respond quickly from the start. */
const LONG_LIVED: ReadonlySet<string> = new Set(["agent", "task-host", "top"]);

/** How many times more often than usual code must run before it is compiled. */
const THRESHOLD_SCALE = 64;

/** It runs much code once for each resource, and their number is limited. */
const APPLY_SCALE = 1_024;

/**
 * Most commands end before compiled code has repaid its compilation. With the runtime's thresholds,
 * the compiler threads take a third of the CPU time of `nl apply`. A hot loop is still compiled.
 */
export async function compileLate({ meta = {} }: CommandDef): Promise<void> {
  const { name = "" } = await resolve(meta);
  if (LONG_LIVED.has(name)) return;
  Bun.unsafe.setJITPolicy(name === "apply" ? APPLY_SCALE : THRESHOLD_SCALE);
}

/** For a command that begins a loop over very many items, in which compiled code does repay. */
export const compileAsUsual = (): void => Bun.unsafe.setJITPolicy(1);
