import { existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { tryParseJson } from "../../engine/lib/text/try-parse-json.ts";
import { replaceFile } from "../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import type { ConnectionArgs } from "../cli/args.ts";
import { type NlFailure, nlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { withRootLock } from "../data-root/root-lock.ts";

/** The flags that select a cluster: `addr` with its certificate files, or `data`. */
const FLAGS = ["addr", "data", "ca-cert", "cert", "key"] as const;

export type Context = Partial<Readonly<Record<(typeof FLAGS)[number], string>>>;

export type Contexts = {
  readonly format: 1;
  /** Used by commands that specify no cluster; empty = the local cluster. */
  readonly current: string;
  readonly contexts: Readonly<Record<string, Context>>;
};

const NONE: Contexts = { format: 1, current: "", contexts: {} };

type Env = World["env"];

/** Adds the context's flags. Explicit flags take precedence. */
export function inContext<A extends ConnectionArgs>(args: A, env: Env): A {
  const name = contextName(args, env);
  if (name === "") return args;
  const { contexts } = readContexts(env);
  const context = Object.hasOwn(contexts, name) ? contexts[name] : undefined;
  if (context === undefined) throw unknownContext(name);
  return withContext(args, context, env);
}

export function withContext<A extends ConnectionArgs>(args: A, context: Context, env: Env): A {
  // NL_ADDR refers to another cluster, so it is masked.
  const flags = Object.entries({ ...(env["NL_ADDR"] ? { addr: "" } : {}), ...context });
  const added: Context = Object.fromEntries(
    flags.filter(([flag]) => args[flag as keyof Context] === undefined),
  );
  return { ...args, ...added, contextAddresses: added.addr ?? "" };
}

/** Whether `--addr` has the value of a context, and was not typed. */
export function hasContextAddresses(args: ConnectionArgs): boolean {
  const addresses = args.addr ?? "";
  return addresses !== "" && addresses === args.contextAddresses;
}

/**
 * An explicit address or directory overrides the current context, but not `--context` or
 * NL_CONTEXT.
 */
export function contextName(args: ConnectionArgs, env: Env): string {
  const named = args.context ?? env["NL_CONTEXT"] ?? "";
  if (named !== "") return named;
  const isNamed = args.addr !== undefined || args.data !== undefined;
  return isNamed || env["NL_ADDR"] || env["NL_DATA_DIR"] ? "" : readContexts(env).current;
}

/** The variable that overrides the current context, if one is set. */
export const hidingVariable = (env: Env): string | undefined =>
  ["NL_CONTEXT", "NL_ADDR", "NL_DATA_DIR"].find((name) => env[name]);

export function readContexts(env: Env): Contexts {
  const path = contextsPath(env);
  if (path === null || !existsSync(path)) return NONE;
  const read = Object(tryParseJson(tryReadFile(path) ?? "")) as Partial<Contexts>;
  if (read.format === 1 && Object(read.contexts) === read.contexts) return { ...NONE, ...read };
  throw nlFailure(
    "refused",
    `${path} is not a valid contexts file`,
    `fix the file, or remove it: rm ${path}`,
  );
}

/** Takes a lock, so that concurrent commands do not overwrite each other's change. */
export function changeContexts(
  world: World,
  change: (known: Contexts) => Contexts | Promise<Contexts>,
): Promise<void> {
  const path = requireContextsPath(world.env);
  return withRootLock(path, world, async () => {
    const contexts = await change(readContexts(world.env));
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    replaceFile(path, `${JSON.stringify(contexts, null, 2)}\n`);
  });
}

export const unknownContext = (name: string): NlFailure =>
  nlFailure("not_found", `context "${name}" not found`, "nl context ls");

export function requireContextsPath(env: Env): string {
  const path = contextsPath(env);
  if (path !== null) return path;
  const sentence = "cannot save contexts: no home directory";
  throw nlFailure("refused", sentence, "set HOME or XDG_CONFIG_HOME");
}

function contextsPath(env: Env): string | null {
  const { XDG_CONFIG_HOME: config = "", HOME: home = "" } = env;
  if (config === "" && home === "") return null;
  return join(config === "" ? join(home, ".config") : config, "nl", "contexts.json");
}
