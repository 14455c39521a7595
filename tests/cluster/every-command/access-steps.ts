import { expect } from "bun:test";
import { existsSync } from "node:fs";
import type { LoopbackIssuer } from "../../contracts/loopback-issuer.ts";
import type { Runner } from "./runner.ts";

export async function manageUsers(r: Runner): Promise<void> {
  await r.nl("certs issue --user ann --role viewer --out ann", "ann");
  // A home of her own keeps her contexts from the commands that run meanwhile.
  const ann = { env: { HOME: r.lab.path("ann-home"), NL_DATA_DIR: "" } };
  const files = "--ca-cert ann/ca.pem --cert ann/client.pem --key ann/client-key.pem";
  await r.nl(`context add work --addr ${r.cluster.addresses.join()} ${files}`, "work", ann);
  await r.nl("context use work", /^$/, ann);
  await r.nl("context current", /^work\n/, ann);
  await r.nl("user set ann --role submitter", "submitter");
  await r.nl("user disable ann", "disabled");
  await r.nl("user ls", /ann.*submitter.*disabled/);
  await r.nl("user enable ann", "enabled");
  await r.untilApplied();
  await r.nl("whoami", /ann.*submitter/s, ann);

  const certificate = () => Bun.file(r.lab.path("ann/client.pem")).text();
  const issued = await certificate();
  await r.nl("certs rotate", "ann", ann);
  expect(await certificate()).not.toBe(issued);
  const { serial } = JSON.parse(await r.nl("certs show -o json", "ann", ann));

  await r.nl("team set data --members ann", "data");
  await r.nl("team ls", /data.*ann/);
  await r.nl("team use data", "data", ann);
  await r.nl("context rm work", /^$/, ann);
  await r.nl("context ls", /^ +NAME.*\n\* +work\.data .*\n$/, ann);
  await r.remove("team rm data", '"data"', () => r.client.listTeams());

  await r.nl(`certs revoke ${serial}`, "revoked");
  await r.nl("certs ls -o wide", new RegExp(`${serial}.*revoked`));
  await r.remove("user rm ann", '"ann"', () => r.client.listUsers());
}

export async function manageCredentials(r: Runner, issuer: LoopbackIssuer): Promise<void> {
  await r.nl("token create --role viewer --note listed", /\S{20}/);
  const tokens = JSON.parse(await r.nl("token ls -o json", "listed"));
  await r.nl(`token revoke ${tokens[0].id}`, `token ${tokens[0].id} revoked`);
  const link = await r.nl("user invite bea", /#invite=.*works only on the cluster's machine/s);
  const bea = { env: { HOME: r.lab.path("bea-home"), NL_DATA_DIR: "" } };
  await r.nl(["login", link], "bea (submitter)", bea);
  await r.nl("ui", /^http:\S+\/login\?code=\S+\n/);

  const { fingerprint } = JSON.parse(await r.nl("certs show -o json", "fingerprint"));
  const address = `127.0.0.1:${r.cluster.portBase + 10}`;
  const laptop = { env: { NL_DATA_DIR: r.lab.path("laptop") }, stdin: await issuer.tokenOf() };
  await r.nl(`login ${address} - --fingerprint=${fingerprint}`, "alice (viewer)", laptop);

  await r.nl("certs init --cluster other --node n1=127.0.0.1 other-certs", "other-certs");
  expect(existsSync(r.lab.path("other-certs/ca.pem"))).toBe(true);
}
