import { err, ok, type Result } from "../../../lib/result.ts";
import { type Environment, readDockerConfig } from "./config.ts";

/** Registry credentials in the format of the Docker API. */
export type Login =
  | { readonly username: string; readonly password: string; readonly serveraddress: string }
  | { readonly identitytoken: string; readonly serveraddress: string };

/** The key under which Docker Hub credentials are stored. */
const HUB = "https://index.docker.io/v1/";
const HELPER_MILLIS = 10_000;

/** The first part of a name is a registry if it looks like a hostname. */
export function registryOf(image: string): string {
  const [host = "", ...path] = image.split("/");
  const isHost = path.length > 0 && (/[.:]/.test(host) || host === "localhost");
  return isHost ? host : "docker.io";
}

/** The credentials that `docker pull` would use, or undefined if there are none. */
export async function registryLogin(
  registry: string,
  env: Environment,
): Promise<Result<Login | undefined, string>> {
  const config = readDockerConfig(env);
  if (!config.ok) return config;
  const { auths = {}, credHelpers = {}, credsStore = "" } = config.value;
  const server = registry === "docker.io" ? HUB : registry;
  const helper = credHelpers[server] ?? credsStore;
  if (helper !== "") return askHelper(helper, server, env);
  const kept = auths[server] ?? auths[`https://${server}`];
  if (kept === undefined) return ok(undefined);
  if (kept.identitytoken) return ok({ identitytoken: kept.identitytoken, serveraddress: server });
  const [username = "", ...password] = atob(kept.auth ?? "").split(":");
  return ok({ username, password: password.join(":"), serveraddress: server });
}

/** Docker's credential helper protocol: the server on stdin, the credentials as JSON on stdout. */
async function askHelper(
  name: string,
  server: string,
  env: Environment,
): Promise<Result<Login | undefined, string>> {
  const program = `docker-credential-${name}`;
  if (Bun.which(program, { PATH: env["PATH"] ?? "" }) === null) {
    return err(`the credential helper ${program} is not in the PATH of nl`);
  }
  const asked = Bun.spawn([program, "get"], {
    env,
    stdin: Buffer.from(server),
    stdout: "pipe",
    stderr: "ignore",
    timeout: HELPER_MILLIS,
  });
  const said = await new Response(asked.stdout).text();
  // The helper has no credentials for this registry, as is usual for public images.
  if ((await asked.exited) !== 0) return ok(undefined);
  const { Username: username, Secret: secret } = JSON.parse(said);
  return ok(
    username === "<token>"
      ? { identitytoken: secret, serveraddress: server }
      : { username, password: secret, serveraddress: server },
  );
}
