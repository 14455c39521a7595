import { isMapping } from "../../../engine/lib/is-mapping.ts";
import { hasProxyCredential, isProxyVariable } from "../../../engine/model/proxy-variables.ts";
import { inheritedValue } from "../../cli/input/invalid-utf8.ts";
import type { Invocation } from "../../cli/invocation.ts";
import type { World } from "../../cli/world.ts";

type Context = { readonly invocation: Invocation; readonly world: Pick<World, "env" | "err"> };

/** A command can submit many files and jobs, and warns once. */
const warned = new WeakSet<Invocation>();

/**
 * The caller's proxy variables for a job with `here`. A submission that sets one itself, among
 * `written` or by a flag, gets none: programs disagree on which of two spellings counts.
 */
export function callerProxies(
  { invocation, world }: Context,
  written: readonly string[],
): Readonly<Record<string, string>> {
  const flags = invocation.list("env").map((pair) => pair.replace(/=.*/s, ""));
  const secrets = writtenVariables({ secrets: invocation.list("secret") });
  if ([...written, ...flags, ...secrets].some(isProxyVariable)) return {};
  const names = Object.keys(world.env).filter((name) => isProxyVariable(name) && world.env[name]);
  const withheld = names.filter((name) => hasProxyCredential(world.env[name] ?? ""));
  if (withheld.length > 0 && !warned.has(invocation)) {
    warned.add(invocation);
    const remedy = `store it with nl secret set proxy, and add --secret proxy:${withheld[0]}`;
    world.err(`warning: the job does not get ${withheld.join(", ")}, because of a credential: ${remedy}\n`);
  }
  const passed = names.filter((name) => !withheld.includes(name));
  return Object.fromEntries(passed.map((name) => [name, inheritedValue(name, world.env) ?? ""]));
}

/** The variables that a job of a file sets. The file has not been validated yet. */
export const writtenVariables = ({ env, secrets }: Readonly<Record<string, unknown>>): string[] => [
  ...(isMapping(env) ? Object.keys(env) : []),
  ...[secrets].flat().flatMap((one) => (typeof one === "string" ? one.split(":").slice(1) : [])),
];
