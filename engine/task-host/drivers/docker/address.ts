import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { err, ok, orNull, type Result } from "../../../lib/result.ts";
import { dockerDirectory, type Environment, readDockerConfig } from "./config.ts";

/** The address of the Docker daemon, as dockerode options. */
export type DockerAddress =
  | { readonly socketPath: string }
  | {
      readonly protocol: "http" | "https";
      readonly host: string;
      readonly port: number;
      readonly ca?: Buffer;
      readonly cert?: Buffer;
      readonly key?: Buffer;
    };

/** An address and where it was configured. */
type Named = {
  readonly text: string;
  /** The start of an error message, such as "DOCKER_HOST=tcp://…". */
  readonly source: string;
  readonly isTls: boolean;
  /** The directory with ca.pem, cert.pem and key.pem. */
  readonly certificates: string;
  readonly remedy: string;
};

/**
 * Resolves the address as the `docker` command does: DOCKER_HOST, the current context, then the
 * default sockets. dockerode cannot do this, because it mixes its options with the environment and
 * then connects to the wrong address.
 */
export function dockerAddress(env: Environment): Result<DockerAddress, string> {
  const text = env["DOCKER_HOST"] ?? "";
  if (text === "") return addressOfContext(env);
  return parsed({
    text,
    source: `DOCKER_HOST=${text}`,
    isTls: (env["DOCKER_TLS_VERIFY"] ?? "") !== "",
    certificates: env["DOCKER_CERT_PATH"] || dockerDirectory(env),
    remedy: "unset the DOCKER_ variables, or point them to a running daemon",
  });
}

function addressOfContext(env: Environment): Result<DockerAddress, string> {
  const config = readDockerConfig(env);
  if (!config.ok) return config;
  const name = env["DOCKER_CONTEXT"] || config.value.currentContext || "default";
  if (name === "default") return defaultSocket(env);
  const directory = join(dockerDirectory(env), "contexts");
  const key = createHash("sha256").update(name).digest("hex");
  const certificates = join(directory, "tls", key, "docker");
  const remedy = "start it, or run `docker context use default`";
  const text = hostOfContext(join(directory, "meta", key, "meta.json"));
  if (text === null) return err(`cannot read the Docker context ${name}: ${remedy}`);
  const source = `the Docker context ${name} (${text})`;
  return parsed({ text, source, isTls: existsSync(certificates), certificates, remedy });
}

const hostOfContext = (path: string): string | null =>
  orNull(() => String(JSON.parse(readFileSync(path, "utf8")).Endpoints.docker.Host));

function parsed(named: Named): Result<DockerAddress, string> {
  const { text, source, remedy } = named;
  const url = URL.parse(text.includes("://") ? text : `tcp://${text}`);
  switch (url?.protocol) {
    case "unix:": {
      const socketPath = decodeURIComponent(url.pathname);
      if (existsSync(socketPath)) return ok({ socketPath });
      return err(`${source}: no Docker daemon found: ${remedy}`);
    }
    case "tcp:":
    case "http:":
    case "https:":
      return remote(url, named);
    default:
      return err(`${source} is not a valid address: use unix:///path or tcp://host:port`);
  }
}

const SYSTEM_SOCKET = "/var/run/docker.sock";

/** The system's socket, or else that of a rootless daemon. */
export function defaultSocket(
  env: Environment,
  systemSocket = SYSTEM_SOCKET,
): Result<DockerAddress, string> {
  const runtime = env["XDG_RUNTIME_DIR"] ?? "";
  const rootless = runtime === "" ? [] : [join(runtime, "docker.sock")];
  const socketPath = [systemSocket, ...rootless].find(existsSync);
  return socketPath === undefined ? err(`no Docker daemon at ${systemSocket}`) : ok({ socketPath });
}

function remote(url: URL, named: Named): Result<DockerAddress, string> {
  const isTls = url.protocol === "https:" || named.isTls;
  const port = Number(url.port || (isTls ? 2376 : 2375));
  const address = { host: url.hostname, port };
  if (!isTls) return ok({ protocol: "http", ...address });
  const file = (name: string): Buffer => readFileSync(join(named.certificates, name));
  try {
    const identity = { ca: file("ca.pem"), cert: file("cert.pem"), key: file("key.pem") };
    return ok({ protocol: "https", ...address, ...identity });
  } catch (error) {
    const { message } = error as Error;
    return err(
      `${named.source} requires TLS, but a TLS file is missing (${message}): ${named.remedy}`,
    );
  }
}
