import { afterEach, beforeEach, expect, test } from "bun:test";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defaultSocket, dockerAddress } from "./address.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-address-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

test("uses the socket in DOCKER_HOST if it exists", () => {
  const socketPath = join(directory, "d.sock");
  writeFileSync(socketPath, "");

  expect(dockerAddress({ DOCKER_HOST: `unix://${socketPath}` })).toEqual({
    ok: true,
    value: { socketPath },
  });
});

test("without a daemon, names the socket that the docker.io package creates", () => {
  const found = defaultSocket({ XDG_RUNTIME_DIR: directory }, "/no/system.sock");

  expect(found).toMatchObject({ error: expect.stringContaining("at /no/system.sock") });
});

test("follows the context that `docker context use` has chosen, as docker does", () => {
  const socketPath = join(directory, "desktop.sock");
  const key = createHash("sha256").update("desktop").digest("hex");
  const meta = join(directory, "contexts", "meta", key);
  const write = (path: string, value: object) => writeFileSync(path, JSON.stringify(value));
  mkdirSync(meta, { recursive: true });
  write(join(meta, "meta.json"), { Endpoints: { docker: { Host: `unix://${socketPath}` } } });
  write(join(directory, "config.json"), { currentContext: "desktop" });
  const env = { DOCKER_CONFIG: directory };

  const stopped = dockerAddress(env);
  writeFileSync(socketPath, "");
  const running = dockerAddress(env);
  const other = dockerAddress({ ...env, DOCKER_CONTEXT: "gone" });

  expect(stopped.ok ? "" : stopped.error).toContain("the Docker context desktop");
  expect(running).toEqual({ ok: true, value: { socketPath } });
  expect(other.ok ? "" : other.error).toContain("cannot read the Docker context gone");
});

test("reports which stale variable points to a missing daemon", () => {
  const stale = { DOCKER_HOST: `unix://${directory}/none.sock` };
  const withoutFiles = {
    DOCKER_HOST: "tcp://h",
    DOCKER_TLS_VERIFY: "1",
    DOCKER_CERT_PATH: directory,
  };

  for (const env of [stale, withoutFiles]) {
    const address = dockerAddress(env);
    expect(address.ok ? "" : address.error).toContain(`DOCKER_HOST=${env.DOCKER_HOST}`);
    expect(address.ok ? "" : address.error).toContain("unset the DOCKER_ variables");
  }
});

test.each([
  ["tcp://10.0.0.1:2375", { protocol: "http", host: "10.0.0.1", port: 2375 }],
  ["10.0.0.1:4243", { protocol: "http", host: "10.0.0.1", port: 4243 }],
  ["tcp://docker.example", { protocol: "http", host: "docker.example", port: 2375 }],
] as const)("reads %s", (text, value) => {
  expect(dockerAddress({ DOCKER_HOST: text })).toEqual({ ok: true, value });
});

test("loads the certificates when TLS is requested", () => {
  for (const name of ["ca.pem", "cert.pem", "key.pem"]) writeFileSync(join(directory, name), name);
  const env = { DOCKER_HOST: "tcp://h", DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: directory };

  const address = dockerAddress(env);

  expect(address).toMatchObject({ ok: true, value: { protocol: "https", host: "h", port: 2376 } });
});

test("rejects an invalid address", () => {
  expect(dockerAddress({ DOCKER_HOST: "ssh://somewhere" }).ok).toBe(false);
});
