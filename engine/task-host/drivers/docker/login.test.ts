import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { registryLogin } from "./login.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-login-"));
afterAll(() => rmSync(directory, { recursive: true }));

function loginWith(config: object, helper = "") {
  writeFileSync(join(directory, "config.json"), JSON.stringify(config));
  writeFileSync(join(directory, "docker-credential-test"), `#!/bin/sh\n${helper}`, { mode: 0o755 });
  return registryLogin("registry.test:5000", { DOCKER_CONFIG: directory, PATH: directory });
}

test.each([
  "registry.test:5000",
  "https://registry.test:5000",
  "https://registry.test:5000/v1/",
  "http://registry.test:5000/v2/",
  "registry.test:5000/team",
])("finds the credentials stored under %s", async (key) => {
  const auths = { "registry.test": { auth: btoa("other:x") }, [key]: { auth: btoa("ann:a:b") } };

  expect(await loginWith({ auths })).toEqual({
    ok: true,
    value: { username: "ann", password: "a:b", serveraddress: "registry.test:5000" },
  });
});

test("a password is read as UTF-8", async () => {
  const auths = { "registry.test:5000": { auth: Buffer.from("zoë:pä€").toBase64() } };

  expect(await loginWith({ auths })).toMatchObject({ value: { username: "zoë", password: "pä€" } });
});

test("a helper without credentials for the registry is not an error", async () => {
  const helper = "echo credentials not found in native keychain; exit 1";

  expect(await loginWith({ credsStore: "test" }, helper)).toEqual({ ok: true, value: undefined });
});

test.each([
  ["echo the session has expired; exit 1", "failed: the session has expired"],
  ["echo; echo run gcloud auth login >&2; exit 1", "failed: run gcloud auth login"],
  ["exit 3", "failed: exit code 3"],
  ["echo hunter2", "did not print credentials as JSON"],
])("the helper `%s` is reported", async (helper, error) => {
  expect(await loginWith({ credsStore: "test" }, helper)).toEqual({
    ok: false,
    error: `the credential helper docker-credential-test ${error}`,
  });
});

test.each([
  [
    { username: "ann", password: "a:b" },
    { username: "ann", password: "a:b" },
  ],
  [
    { auth: btoa("bob:c"), username: "ann" },
    { username: "bob", password: "c" },
  ],
])("the stored login %j is sent as %j", async (stored, value) => {
  const login = await loginWith({ auths: { "registry.test:5000": stored } });

  expect(login).toMatchObject({ ok: true, value });
});
