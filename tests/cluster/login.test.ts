import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type LoopbackIssuer, startIssuer } from "../contracts/loopback-issuer.ts";
import { processDriver } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** A user with single sign-on and no certificate, on a machine that has no cluster files. */

const lab = new Lab();
let cluster: LocalCluster;
let issuer: LoopbackIssuer;
beforeAll(async () => {
  issuer = await startIssuer();
  cluster = await LocalCluster.allocate(lab, "cluster");
  const env = { NL_OIDC_ISSUER: issuer.url, NL_OIDC_AUDIENCE: "nl", NL_OIDC_REQUIRE: "aud=nl" };
  const up = await cluster.nl(
    ["up", "--nodes", "1", "--driver", processDriver(), "--port-base", `${cluster.portBase}`],
    {
      env,
    },
  );
  expect(up.code).toBe(0);
});
afterAll(async () => {
  await lab.close();
  issuer.stop();
});

test("single sign-on admits a user with the role that the cluster assigns", async () => {
  const laptop = lab.path("laptop");
  const nl = (...words: string[]) => cluster.nl(words, { env: { NL_DATA_DIR: laptop } });
  const address = `127.0.0.1:${cluster.portBase + 10}`;
  const printed = await cluster.nl(["certs", "show", "-o", "json"]);
  const { fingerprint } = JSON.parse(printed.stdout);

  const outsider = await nl("login", address);
  const login = await nl("login", address, "--fingerprint", fingerprint);

  expect([outsider.code, outsider.stderr.includes(fingerprint)]).toEqual([6, true]);
  expect(login.stderr).toContain("enter WDJB-MJHT");
  expect(login.stderr).toContain("alice (viewer)");
  expect((await nl("run", "--", "echo", "hello")).stderr).toContain("alice (viewer) may not");
  await cluster.nl(["user", "set", "alice", "--role", "submitter"]);
  expect(await nl("submit", "--", "echo", "hello")).toMatchObject({ code: 0 });

  const file = join(`${laptop}.login`, "login.json");
  const remote = JSON.parse(await readFile(file, "utf8"));
  await writeFile(file, JSON.stringify({ ...remote, expiresAt: 0 }));
  expect((await nl("ps")).stderr).toContain(`nl login ${address}`);
  await writeFile(lab.path("token"), `${await issuer.tokenOf()}\r\n`);
  const again = await nl("login", address, lab.path("token"), "--fingerprint", fingerprint);
  expect(again.stderr).toContain("alice (submitter)");

  // A local cluster can still be started, and then takes precedence over the login.
  const { portBase } = await LocalCluster.allocate(lab, "ports");
  const up = await nl("up", "--nodes", "1", "--driver", "plain", "--port-base", `${portBase}`);
  expect(up).toMatchObject({ code: 0 });
  expect((await nl("whoami")).stdout).not.toContain("alice");
});
