import { realpathSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { EXECUTABLE_PATH } from "../../engine/task-host/executable.ts";
import { type Args, type ConnectionArgs, flagNames, isAnyGiven } from "../cli/args.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { selfCommand } from "../cli/process/self-command.ts";
import { shellWord } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { contextName, inContext } from "../connection/contexts.ts";
import { dataRoot } from "../data-root/data-root.ts";

/** The values of the flags that select a cluster, whatever the shell and the current context. */
export type ClusterFlags = Readonly<Record<string, string>>;

const VARIABLES = {
  addr: "NL_ADDR",
  "ca-cert": "NL_CA",
  cert: "NL_CERT",
  key: "NL_KEY",
} as const;

/** With these, nl finds its files. */
const DIRECTORIES = ["HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_CACHE_HOME"];

/** `args` are as they were typed, without the flags of a context. */
export function clusterFlags({
  args,
  world: { env },
}: CommandContext<ConnectionArgs>): ClusterFlags {
  const context = contextName(args, env);
  const selected = inContext(args, env);
  const isOfContext = (flag: keyof ConnectionArgs): boolean =>
    selected[flag] !== undefined && args[flag] === undefined;
  const given = flagNames(VARIABLES).flatMap((flag) => {
    const value = isOfContext(flag) ? "" : (args[flag] ?? env[VARIABLES[flag]]);
    return value ? [[flag, flag === "addr" ? value : resolve(value)]] : [];
  });
  return {
    ...(context !== "" && { context }),
    ...(!isOfContext("data") && { data: dataRoot(args.data, env) }),
    ...Object.fromEntries(given),
  };
}

export const flagWords = (flags: ClusterFlags): readonly string[] =>
  Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]);

export const namesCluster = (args: Args): boolean => isAnyGiven(args, ["context", "addr", "data"]);

/** The schedules of a second cluster would run the same lines again. */
export function requireSameCluster(saved: ClusterFlags, given: ClusterFlags): void {
  if (Bun.deepEquals(saved, given)) return;
  const message = `your crontab was adopted with ${flagWords(saved).map(shellWord).join(" ")}`;
  throw nlFailure("wrong_state", message, "use those flags, or first run nl crontab release");
}

/** Connects exactly as the line in the crontab will, so that a success here holds there too. */
export function asInCron(
  flags: ClusterFlags,
  { args, world }: CommandContext<ConnectionArgs>,
): CommandContext<ConnectionArgs> {
  const env = directoriesIn(world.env);
  const timeout = args["request-timeout"] ?? "20s";
  const own = { ...flags, "request-timeout": timeout };
  return { args: inContext(own, env), world: { ...world, env } };
}

/** Has the programs that nl's own lines and scripts run. */
export function toolPath(env: World["env"]): string {
  const crontab = Bun.which("crontab", { PATH: env["PATH"] ?? "" });
  if (crontab === null) throw nlFailure("refused", "crontab is not installed", "install cron");
  return [...new Set([dirname(resolve(crontab)), "/usr/bin", "/bin"])].join(":");
}

/** Prefers a link on PATH, because an upgrade may delete the file and point the link at another. */
export function programPath(env: World["env"]): string {
  const link = Bun.which("nl", { PATH: env["PATH"] ?? "" });
  return link !== null && realpathSync(link) === EXECUTABLE_PATH ? resolve(link) : EXECUTABLE_PATH;
}

/** Starts this nl without the crontab's variables. On cron's PATH, `nl` is that of coreutils. */
export function isolatedCommand(words: readonly string[], env: World["env"]): readonly string[] {
  const variables = Object.entries({ ...directoriesIn(env), PATH: toolPath(env) });
  const command = ["/usr/bin/env", "-i", ...variables.map((one) => one.join("="))];
  const all = [...command, ...selfCommand(...words).with(0, programPath(env))];
  const unusable = all.find((word) => /[\p{Cc}\\]/u.test(word));
  if (unusable === undefined) return all;
  const message = `a crontab line cannot have the backslash or control character in ${unusable}`;
  throw new UsageError(message, "use another directory");
}

const directoriesIn = (env: World["env"]): World["env"] =>
  Object.fromEntries(DIRECTORIES.flatMap((name) => (env[name] ? [[name, env[name]]] : [])));
