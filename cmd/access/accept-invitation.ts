import { mkdir, mkdtemp } from "node:fs/promises";
import { dirname, join } from "node:path";
import { redeemInvitation, trustNode } from "../../engine/client/log-in.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { parseInvitation } from "../../engine/model/users/invitation.ts";
import { saveIdentity } from "../../engine/security/certificates/certificate-files.ts";
import { createKeyRequest } from "../../engine/security/certificates/certificates.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import {
  changeContexts,
  hidingVariable,
  readContexts,
  requireContextsPath,
} from "../connection/contexts.ts";
import { contextCache, expireMembers } from "../connection/known-members.ts";
import { printWorkerHint } from "../worker/worker-hint.ts";
import { certificateIn } from "./teams/team-context.ts";

/** Exchanges the link for a certificate, and makes that the current context. No error has the link. */
export async function acceptInvitation(link: string, world: World): Promise<void> {
  const url = URL.parse(link.trim());
  const invitation = url && parseInvitation(url.hash);
  if (!invitation)
    throw new UsageError("the link is incomplete", "copy all of it, and put it in quotes");
  const { fingerprint, token, server = `${url.hostname}:${url.port || 443}` } = invitation;
  // Whatever can fail here must fail before the invitation is used up.
  readContexts(world.env);
  const parent = join(dirname(requireContextsPath(world.env)), "invited");
  await mkdir(parent, { recursive: true, mode: 0o700 }).catch(() => {
    throw nlFailure("refused", `cannot create ${parent}`, "set HOME or XDG_CONFIG_HOME");
  });
  const trust = await trustNode(server, fingerprint);
  if (!trust.ok) throw nlFailure(trust.error.code, trust.error.message, UNREACHED);
  const { requestPem, keyPem } = await createKeyRequest();
  const login = orFail(await redeemInvitation(server, { trust: trust.value, token, requestPem }));
  const { user, role, teams, addresses } = login;
  let name = "";
  await changeContexts(world, async (known) => {
    name = unusedName(user, known.contexts);
    const directory = await mkdtemp(join(parent, `${name}-`));
    const saved = await saveIdentity(directory, "client", { ...login, keyPem });
    if (!saved.ok) throw nlFailure("refused", `cannot write ${saved.error.path}`);
    const context = { addr: addresses.join(","), ...certificateIn(directory) };
    return { ...known, current: name, contexts: { ...known.contexts, [name]: context } };
  });
  expireMembers(contextCache(addresses, world.env));
  const hiding = hidingVariable(world.env);
  const next =
    hiding === undefined
      ? `the current context is now ${name}`
      : `${hiding} overrides the current context; to use the new one: export NL_CONTEXT=${name}`;
  const identity = [`${user} (${role})`, ...teams.map((team) => `team ${team}`)].join(", ");
  world.err(`${cleanLine(identity)}\n${next}\n`);
  printWorkerHint(role, world);
}

const UNREACHED = "the invitation is still unused; check that this machine can reach the cluster";

/** Another cluster's context may have the user's name. */
function unusedName(user: string, contexts: object): string {
  const base = user.replaceAll(/[^\w-]/g, "_").slice(0, 50);
  let name = base;
  for (let number = 2; Object.hasOwn(contexts, name); number++) name = `${base}-${number}`;
  return name;
}
