import { isMapping } from "../../../engine/lib/collections/is-mapping.ts";
import { hasProxyCredential, isProxyVariable } from "../../../engine/model/node/proxy-variables.ts";
import { inheritedValue } from "../../cli/input/invalid-utf8.ts";
import type { Invocation } from "../../cli/invocation.ts";
import type { World } from "../../cli/world.ts";
import { isIdGiven } from "./spec-values.ts";

export type CallerContext = {
  readonly invocation: Invocation;
  readonly world: Pick<World, "env" | "err">;
  /** Set for a line of `--jsonl` that has an id. */
  readonly hasId?: boolean;
};

/** A command can submit many files and jobs, and warns once. */
const warned = new WeakMap<Invocation, readonly string[]>();

/**
 * The caller's proxy variables for a job with `here`. A submission that sets one itself, among
 * `written` or by a flag, gets none: programs disagree on which of two spellings counts.
 */
export function callerProxies(
  context: CallerContext,
  written: readonly string[],
): Readonly<Record<string, string>> {
  const { invocation, world, hasId } = context;
  if ([...written, ...flagVariables(invocation)].some(isProxyVariable)) return {};
  const names = Object.keys(world.env).filter((name) => isProxyVariable(name) && world.env[name]);
  const withheld = names.filter((name) => hasProxyCredential(world.env[name] ?? ""));
  const passed = names.filter((name) => !withheld.includes(name));
  const remedy = `store it with nl secret set proxy, and add --secret proxy:${withheld[0]}`;
  warnWithheld(context, withheld, `because of a credential: ${remedy}`);
  // A repeated id needs the same spec, also from another shell.
  if (hasId || isIdGiven(invocation)) {
    const why = "because it has an id or an idempotency key: pass each with -e NAME, or in env";
    warnWithheld(context, passed, why);
    return {};
  }
  return Object.fromEntries(passed.map((name) => [name, inheritedValue(name, world.env) ?? ""]));
}

/** The variables that `--env` and `--secret` set. */
export const flagVariables = (invocation: Invocation): readonly string[] => [
  ...invocation.list("env").map((pair) => pair.replace(/=.*/s, "")),
  ...writtenVariables({ secrets: invocation.list("secret") }),
];

export function warnWithheld(
  { invocation, world }: CallerContext,
  names: readonly string[],
  why: string,
): void {
  const printed = warned.get(invocation) ?? [];
  if (names.length === 0 || printed.includes(why)) return;
  warned.set(invocation, [...printed, why]);
  world.err(`warning: the job does not get ${names.join(", ")}, ${why}\n`);
}

/** The variables that a job of a file sets. The file has not been validated yet. */
export const writtenVariables = ({ env, secrets }: Readonly<Record<string, unknown>>): string[] => [
  ...(isMapping(env) ? Object.keys(env) : []),
  ...[secrets].flat().flatMap((one) => (typeof one === "string" ? one.split(":").slice(1) : [])),
];
