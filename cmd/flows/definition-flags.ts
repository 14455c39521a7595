import { type Args, switchFlag } from "../cli/args.ts";

/** A rerun needs one of these if its schedule has changed a step that would run again. */
export const DEFINITION_ARGS = {
  current: switchFlag("Use the present definition of the job's schedule"),
  original: switchFlag("Use the definition that the run had, although its schedule has changed"),
} as const;

export const definitionFlags = (args: Args<typeof DEFINITION_ARGS>) => ({
  current: args.current === true,
  original: args.original === true,
});
