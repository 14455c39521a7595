import { createReadStream } from "node:fs";
import type { IdentityProvider } from "../../engine/client/log-in.ts";
import { decodeText } from "../../engine/lib/text/decode-text.ts";
import { hasInvitation } from "../../engine/model/users/invitation.ts";
import {
  type Args,
  firstArgument,
  givenFlag,
  isAnyGiven,
  switchFlag,
  valueFlag,
} from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { readUpTo } from "../cli/input/read-up-to.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { type NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { exemptLoopbackFromProxy } from "../cli/process/loopback-proxy.ts";
import { programName } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { directoryCache, forgetMembers } from "../connection/known-members.ts";
import { loginDirectory, rememberRemote } from "../connection/remote-cluster.ts";
import { readClusterFile } from "../data-root/cluster-file.ts";
import { dataRoot, forPeople } from "../data-root/data-root.ts";
import { shortTime } from "../print/short-time.ts";
import { printWorkerHint } from "../worker/worker-hint.ts";
import { obtainIdentity } from "./obtain-identity.ts";

const HTTPS_PORT = 7181;
const TOKEN_BYTES_MAX = 16 * 1024;

const FLAGS = {
  fingerprint: valueFlag(
    "TEXT",
    "Fingerprint of the cluster's CA, if its HTTPS certificate is not publicly trusted",
  ),
  issuer: valueFlag("NAME", "Prefix or URL of the identity provider, if the cluster has several"),
  "client-secret": valueFlag(
    "TEXT",
    "Secret of the OIDC client, if it has one (or set NL_CLIENT_SECRET)",
  ),
  browser: switchFlag("Log in with a browser on this machine instead of a device code"),
};

type LoginArgs = Args<typeof FLAGS>;

export const login = command({
  name: "login",
  summary: "Log in with an invitation, or for 12 hours with single sign-on or a token file",
  operation: "Access.LogIn",
  examples: [
    "nl login 'https://10.0.0.1:7181/#invite=…'",
    "nl login nl.example.com",
    "nl login 10.0.0.1:7181 --fingerprint FXBwKcAIMUAH9DqhTg4UDPUduoCanYJ41cSaKjYrCmc",
    "nl login nl.example.com token.txt",
  ],
  args: FLAGS,
  positionals: { name: "ADDRESS [FILE]", min: 1, max: 2 },
  run: async (args, world) => {
    const [typed = "", file] = args.positionals;
    exemptLoopbackFromProxy(process.env);
    if (hasInvitation(typed)) return withInvitation(args, world);
    const unused = givenFlag(args, ["issuer", "client-secret", "browser"]);
    if (file !== undefined && unused !== undefined) {
      throw new UsageError(`--${unused} cannot be used with a token file`, "leave one of them out");
    }
    const named = typed.replace(/^https:\/\/|\/+$/g, "");
    if (named.trim() === "") {
      throw new UsageError("the address or invitation is empty", "nl login 'LINK'");
    }
    const address = /:\d+$/.test(named) ? named : `${named}:${HTTPS_PORT}`;
    const root = dataRoot(args.data, world.env);
    if (orFail(readClusterFile(root)) !== null) throw ownCluster(forPeople(root, world.env));
    const { logIn, fetchIdentityProvider, trustNode } = await import(
      "../../engine/client/log-in.ts"
    );
    const trust = orFail(await trustNode(address, args.fingerprint ?? null));
    const token =
      file === undefined
        ? await requestIdToken(
            orFail(await fetchIdentityProvider(address, trust, args.issuer ?? null)),
            args,
            world,
          )
        : await readToken(file, world);
    const { addresses, expiresAt, user, role } = await obtainIdentity(
      loginDirectory(root),
      (requestPem) => logIn(address, { trust, token, requestPem }),
    );
    rememberRemote(root, { format: 1, at: address, addresses, expiresAt });
    forgetMembers(directoryCache(root));
    const end = shortTime(expiresAt);
    world.err(`${user} (${role}), expires ${end} UTC; next: ${programName(world.env)} status\n`);
    if (file === undefined) printWorkerHint(role, world);
  },
});

async function withInvitation(args: LoginArgs, world: World): Promise<void> {
  const flags = ["fingerprint", "issuer", "client-secret", "browser"] as const;
  if (args.positionals.length > 1 || isAnyGiven(args, flags)) {
    throw new UsageError("an invitation takes no file or flags", "nl login 'LINK'");
  }
  const { acceptInvitation } = await import("./accept-invitation.ts");
  await acceptInvitation(firstArgument(args), world);
}

/** The device flow is preferred, because it also works over SSH. */
async function requestIdToken(
  provider: IdentityProvider,
  args: LoginArgs,
  world: World,
): Promise<string> {
  const { Provider } = await import("../../engine/security/tokens/provider.ts");
  const { deviceFlow } = await import("../../engine/client/oidc/device-flow.ts");
  const { browserFlow } = await import("../../engine/client/oidc/browser-flow.ts");
  const clientSecret = args["client-secret"] || world.env["NL_CLIENT_SECRET"] || undefined;
  const options = { show: world.err, signal: world.interrupted, clientSecret };
  const token = await Provider.logIn(provider, options, (provider) =>
    args.browser || provider.endpoint("device_authorization") === null
      ? browserFlow(provider)
      : deviceFlow(provider),
  );
  if (world.interrupted.aborted) throw new Interrupted("the login was not completed");
  return orFail(token);
}

async function readToken(file: string, world: World): Promise<string> {
  const input = file === "-" ? world.input() : createReadStream(file);
  const token = decodeText(await readUpTo(input, TOKEN_BYTES_MAX)).trim();
  if (/^[\w-]+\.[\w-]+\.[\w-]+$/.test(token)) return token;
  const sentence = `${file === "-" ? "standard input" : file} does not contain a token`;
  throw nlFailure("invalid_argument", sentence, "expected a JWT: three parts separated by dots");
}

const ownCluster = (root: string): NlFailure =>
  nlFailure(
    "wrong_state",
    `${root} already contains a local cluster`,
    "use another directory for the remote cluster: NL_DATA_DIR or --data",
  );
