import type { JobSpec } from "../job-spec.ts";

/** Linux's `MAX_ARG_STRLEN`, which includes the final NUL. */
export const ARGUMENT_BYTES_MAX = 128 * 1024;
/** Linux's `ARG_MAX` with the usual stack of 8 MiB. It covers arguments and variables together. */
const PROGRAM_BYTES_MAX = 2 * 1024 * 1024;
/** The kernel counts a NUL and a pointer for each string. */
const STRING_OVERHEAD_BYTES = 9;

type Program = Pick<JobSpec, "entrypoint" | "command" | "env">;

/** The sizes of a program's arguments and variables. */
export const stringSizes = ({ entrypoint, command, env }: Program): number[] =>
  [...entrypoint, ...command, ...Object.entries(env).map((entry) => entry.join("="))].map((text) =>
    Buffer.byteLength(text),
  );

/** Why the kernel would not start a program with strings of these sizes, or null. */
export function programSizeError(sizes: readonly number[]): string | null {
  const largest = sizes.reduce((most, bytes) => Math.max(most, bytes), 0);
  if (largest >= ARGUMENT_BYTES_MAX) {
    return `an argument has ${largest} bytes, and Linux allows less than 128 KiB`;
  }
  const total = sizes.reduce((sum, bytes) => sum + bytes + STRING_OVERHEAD_BYTES, 0);
  return total > PROGRAM_BYTES_MAX
    ? `the arguments and variables have ${total} bytes together, and Linux allows 2 MiB`
    : null;
}
