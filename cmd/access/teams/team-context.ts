import { basename, dirname, join, resolve } from "node:path";
import { tryParseJson } from "../../../engine/lib/text/try-parse-json.ts";
import { replaceFile } from "../../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import type { Args } from "../../cli/args.ts";
import { nlFailure } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";
import { credentialPaths, givenAddresses } from "../../connection/connect.ts";
import {
  type Context,
  changeContexts,
  contextName,
  inContext,
  readContexts,
  requireContextsPath,
  withContext,
} from "../../connection/contexts.ts";
import { dataRoot } from "../../data-root/data-root.ts";

/** The personal certificate from which a team's context was made, and the name of its context. */
export type Origin = { readonly name: string; readonly context: Context; readonly serial: string };

type Env = World["env"];

export const certificateIn = (directory: string) => ({
  "ca-cert": resolve(directory, "ca.pem"),
  cert: resolve(directory, "client.pem"),
  key: resolve(directory, "client-key.pem"),
});

/** The connection that the command line selects. A team's context stands for its origin. */
export function personalContext(given: Args, world: World) {
  const { env } = world;
  const selected = contextName(given, env);
  const origin = readOrigin(selected, env);
  const args = origin ? withContext(given, origin.context, env) : inContext(given, env);
  const data = dataRoot(args.data, env);
  const addr = givenAddresses(args, world).join(",");
  const { ca, cert, key } = credentialPaths(args, world, data);
  const files = { "ca-cert": resolve(ca), cert: resolve(cert), key: resolve(key) };
  const context: Context = { ...(addr === "" ? { data } : { addr }), ...files };
  return { args, name: origin?.name ?? selected, context };
}

/** Null unless `name` is a team's context. */
export function readOrigin(name: string, env: Env): Origin | null {
  if (!isTeamContext(name, env)) return null;
  const read: Partial<Origin> = Object(tryParseJson(tryReadFile(originPath(name, env)) ?? ""));
  return read.context === undefined ? null : (read as Origin);
}

/** The team's context that has this certificate file, or null. */
export function teamContextWith(cert: string, env: Env) {
  const directory = dirname(resolve(cert));
  const name = basename(directory);
  const origin = readOrigin(name, env);
  if (origin === null || directory !== resolve(directoryOf(name, env))) return null;
  const team = origin.name === "" ? name : name.slice(`${origin.name}.`.length);
  return { name, team, directory, origin };
}

/** The directory for the certificate of a team's context. Throws if another context has the name. */
export function teamDirectory(name: string, env: Env): string {
  if (isTeamContext(name, env) || !Object.hasOwn(readContexts(env).contexts, name)) {
    return directoryOf(name, env);
  }
  const hint = `add it under another name, then run: nl context rm ${name}`;
  throw nlFailure("wrong_state", `the context ${name} exists, and is not that of a team`, hint);
}

export function saveOrigin(name: string, origin: Origin, env: Env): void {
  replaceFile(originPath(name, env), `${JSON.stringify(origin, null, 2)}\n`);
}

export function saveTeamContext(name: string, origin: Origin, world: World): Promise<void> {
  saveOrigin(name, origin, world.env);
  const context = { ...origin.context, ...certificateIn(directoryOf(name, world.env)) };
  return changeContexts(world, (known) => ({
    ...known,
    current: name,
    contexts: { ...known.contexts, [name]: context },
  }));
}

function isTeamContext(name: string, env: Env): boolean {
  const cert = readContexts(env).contexts[name]?.cert;
  return cert !== undefined && cert === certificateIn(directoryOf(name, env)).cert;
}

const directoryOf = (name: string, env: Env): string =>
  join(dirname(requireContextsPath(env)), "teams", name);

const originPath = (name: string, env: Env): string => join(directoryOf(name, env), "origin.json");
