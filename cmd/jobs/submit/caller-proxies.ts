import { isMapping } from "../../../engine/lib/collections/is-mapping.ts";
import { hasProxyCredential, isProxyVariable } from "../../../engine/model/node/proxy-variables.ts";
import { inheritedValue } from "../../cli/input/invalid-utf8.ts";
import type { World } from "../../cli/world.ts";
import type { SpecArgs } from "./spec-flags.ts";
import { isIdGiven } from "./spec-values.ts";

export type CallerContext = {
  readonly args: SpecArgs;
  readonly world: Pick<World, "env" | "err">;
  /** Set for a line of `--jsonl` that has an id. */
  readonly hasId?: boolean;
};

/** A command can submit many files and jobs, and warns once. */
const warned = new WeakMap<SpecArgs, readonly string[]>();

/**
 * The caller's proxy variables for a job with `here`. A submission that sets one itself, among
 * `written` or by a flag, gets none: programs disagree on which of two spellings counts.
 */
export function callerProxies(
  context: CallerContext,
  written: readonly string[],
): Readonly<Record<string, string>> {
  const { args, world, hasId } = context;
  if ([...written, ...flagVariables(args)].some(isProxyVariable)) return {};
  const names = Object.keys(world.env).filter((name) => isProxyVariable(name) && world.env[name]);
  const withheld = names.filter((name) => hasProxyCredential(world.env[name] ?? ""));
  const passed = names.filter((name) => !withheld.includes(name));
  const remedy = `store it with nl secret set proxy, and add --secret proxy:${withheld[0]}`;
  warnWithheld(context, withheld, `because of a credential: ${remedy}`);
  // A repeated id needs the same spec, also from another shell.
  if (hasId || isIdGiven(args)) {
    const why = "because it has an id or an idempotency key: pass each with -e NAME, or in env";
    warnWithheld(context, passed, why);
    return {};
  }
  return Object.fromEntries(passed.map((name) => [name, inheritedValue(name, world.env) ?? ""]));
}

/** The variables that `--env` and `--secret` set. */
export const flagVariables = (args: SpecArgs): readonly string[] => [
  ...(args.env ?? []).map((pair) => pair.replace(/=.*/s, "")),
  ...writtenVariables({ secrets: args.secret ?? [] }),
];

export function warnWithheld(
  { args, world }: CallerContext,
  names: readonly string[],
  why: string,
): void {
  const printed = warned.get(args) ?? [];
  if (names.length === 0 || printed.includes(why)) return;
  warned.set(args, [...printed, why]);
  world.err(`warning: the job does not get ${names.join(", ")}, ${why}\n`);
}

/** The variables that a job of a file sets. The file has not been validated yet. */
export const writtenVariables = ({ env, secrets }: Readonly<Record<string, unknown>>): string[] => [
  ...(isMapping(env) ? Object.keys(env) : []),
  ...[secrets].flat().flatMap((one) => (typeof one === "string" ? one.split(":").slice(1) : [])),
];
