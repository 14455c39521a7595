import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { err, ok, type Result } from "../../../lib/result.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

type StoredLogin = {
  /** `USER:PASSWORD` in base64, which takes precedence over the separate fields. */
  readonly auth?: string;
  readonly username?: string;
  readonly password?: string;
  readonly identitytoken?: string;
};

/** `~/.docker/config.json`, as `docker login` writes it. */
type DockerConfig = {
  readonly auths?: Readonly<Record<string, StoredLogin>>;
  readonly credHelpers?: Readonly<Record<string, string>>;
  readonly credsStore?: string;
  /** By the address of a daemon, or `default`. */
  readonly proxies?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  readonly currentContext?: string;
};

export const dockerDirectory = (env: Environment): string =>
  env["DOCKER_CONFIG"] || join(env["HOME"] || homedir(), ".docker");

/** Returns an empty configuration if the file does not exist. */
export function readDockerConfig(env: Environment): Result<DockerConfig, string> {
  const path = join(dockerDirectory(env), "config.json");
  try {
    return ok(JSON.parse(readFileSync(path, "utf8")));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return code === "ENOENT" ? ok({}) : err(`cannot read ${path}: ${message}`);
  }
}
