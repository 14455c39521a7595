import { err, ok, type Result } from "../../../lib/result.ts";
import { type Environment, readDockerConfig } from "./config.ts";

/** Registry credentials in the format of the Docker API. */
export type Login =
  | { readonly username: string; readonly password: string; readonly serveraddress: string }
  | { readonly identitytoken: string; readonly serveraddress: string };

/** The key under which Docker Hub credentials are stored. */
const HUB = "https://index.docker.io/v1/";
const HELPER_MILLIS = 10_000;
/** In the protocol, only this output distinguishes "no credentials" from a failure. */
const NOT_FOUND = "credentials not found in native keychain";
const CAUSE_LENGTH_MAX = 200;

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
  if (helper !== "") return runCredentialHelper(helper, server, env);
  const kept =
    auths[server] ?? Object.entries(auths).find(([key]) => hostOf(key) === hostOf(server))?.[1];
  if (kept === undefined) return ok(undefined);
  if (kept.identitytoken) return ok({ identitytoken: kept.identitytoken, serveraddress: server });
  if (!kept.auth) {
    const { username = "", password = "" } = kept;
    return ok(username === "" ? undefined : { username, password, serveraddress: server });
  }
  const pair = Buffer.from(kept.auth, "base64").toString();
  const [username = "", ...password] = pair.split(":");
  return ok({ username, password: password.join(":"), serveraddress: server });
}

/** Some versions of Docker, and other tools, store a URL, such as `https://host/v1/`, as the key. */
const hostOf = (key: string): string => key.replace(/^https?:\/\//, "").replace(/\/.*/, "");

/** Docker's credential helper protocol: the server on stdin, the credentials as JSON on stdout. */
async function runCredentialHelper(
  name: string,
  server: string,
  env: Environment,
): Promise<Result<Login | undefined, string>> {
  const program = `docker-credential-${name}`;
  if (Bun.which(program, { PATH: env["PATH"] ?? "" }) === null) {
    return err(`the credential helper ${program} is not in the PATH of nl`);
  }
  const helper = Bun.spawn([program, "get"], {
    env,
    stdin: Buffer.from(server),
    stdout: "pipe",
    stderr: "pipe",
    timeout: HELPER_MILLIS,
  });
  const [output, errors] = await Promise.all([helper.stdout.text(), helper.stderr.text()]);
  const exitCode = await helper.exited;
  if (exitCode === 0) {
    const login = parseLogin(output, server);
    return login === null
      ? err(`the credential helper ${program} did not print credentials as JSON`)
      : ok(login);
  }
  if (output.trim() === NOT_FOUND) return ok(undefined);
  const cause = (output.trim() || errors.trim() || `exit code ${exitCode}`).replace(/\s+/g, " ");
  return err(`the credential helper ${program} failed: ${cause.slice(0, CAUSE_LENGTH_MAX)}`);
}

function parseLogin(json: string, serveraddress: string): Login | null {
  try {
    const { Username: username, Secret: secret } = JSON.parse(json);
    return username === "<token>"
      ? { identitytoken: secret, serveraddress }
      : { username, password: secret, serveraddress };
  } catch {
    return null; // The parser's message would quote the output, which may be a secret.
  }
}
