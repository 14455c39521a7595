import { err, ok, type Result } from "../../../lib/result.ts";
import { type Environment, readDockerConfig } from "./config.ts";

/** In the words of Docker's API. */
export type Login =
  | { readonly username: string; readonly password: string; readonly serveraddress: string }
  | { readonly identitytoken: string; readonly serveraddress: string };

/** Docker Hub's, under the name by which logins are kept. */
const HUB = "https://index.docker.io/v1/";
const HELPER_MILLIS = 10_000;

/** The first part of a name is a registry when it looks like a host. */
export function registryOf(image: string): string {
  const [host = "", ...path] = image.split("/");
  const isHost = path.length > 0 && (/[.:]/.test(host) || host === "localhost");
  return isHost ? host : "docker.io";
}

/** What `docker pull` would log in with; undefined: nothing. */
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

/** Docker's protocol of helpers: the server on stdin, a JSON of the login on stdout. */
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
  // It knows no login for this one, as for most public images.
  if ((await asked.exited) !== 0) return ok(undefined);
  const { Username: username, Secret: secret } = JSON.parse(said);
  return ok(
    username === "<token>"
      ? { identitytoken: secret, serveraddress: server }
      : { username, password: secret, serveraddress: server },
  );
}
