import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dispatch } from "../cli/dispatch.ts";
import type { World } from "../cli/world.ts";
import { tree } from "../tree.ts";
import { credentialPaths, givenAddresses } from "./connect.ts";
import { changeContexts, inContext, readContexts } from "./contexts.ts";

let directory = "";
let printed = "";
let onPrinted = (): void => {};
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-contexts-"));
  for (const name of ["ca.pem", "me.pem", "me-key.pem"]) writeFileSync(join(directory, name), "");
});
afterEach(() => rmSync(directory, { recursive: true }));

const fakeWorld = (env: World["env"]): World => {
  const out = (text: string | Uint8Array): void => {
    printed += text;
    onPrinted();
  };
  return {
    out,
    err: out,
    env: { HOME: directory, ...env },
    interrupted: new AbortController().signal,
    outIsTerminal: false,
  } as Partial<World> as World;
};

async function nl(line: string, env: World["env"] = {}): Promise<string> {
  const found = await dispatch(tree, line.split(" "));
  if (found.kind !== "run") throw new Error("no command");
  printed = "";
  await found.command.start(found.args, fakeWorld(env));
  return printed;
}

/** The cluster that `nl ps` would connect to. */
async function target(line = "ps", env: World["env"] = {}) {
  const found = await dispatch(tree, line.split(" "));
  if (found.kind !== "run") throw new Error("no command");
  const world = fakeWorld(env);
  const args = inContext(found.args, world.env);
  const { cert } = credentialPaths(args, world, "/local");
  return { at: givenAddresses(args, world).join(), data: args.data ?? null, cert };
}

const certificate = (): string =>
  `--ca-cert ${directory}/ca.pem --cert ${directory}/me.pem --key ${directory}/me-key.pem`;

test("a command uses its context's cluster unless its flags specify another", async () => {
  const local = { at: "", data: null, cert: "/local/client/client.pem" };
  expect(await target()).toEqual(local);
  await nl(`context add prod --addr 10.0.0.1:7171 ${certificate()}`);
  expect(await nl(`context add lab --data ${directory}/lab`)).toContain("context use lab");
  expect(await target()).toEqual(local);
  await nl("context use prod");
  const prod = { at: "10.0.0.1:7171", data: null, cert: join(directory, "me.pem") };

  expect(await target()).toEqual(prod);
  expect(await target("ps --addr 10.0.0.9:7171")).toMatchObject({ at: "10.0.0.9:7171" });
  expect(await target("ps", { NL_ADDR: "10.0.0.9:7171" })).toMatchObject({ at: "10.0.0.9:7171" });
  expect(await target("ps", { NL_DATA_DIR: "/x" })).toEqual(local);
  expect(await target("ps --context prod", { NL_ADDR: "10.0.0.9:7171" })).toEqual(prod);
  expect(await target("ps", { NL_CONTEXT: "lab", NL_ADDR: "10.0.0.9:7171" })).toMatchObject({
    at: "",
    data: join(directory, "lab"),
  });
  expect(await nl("context ls -q")).toBe("prod\nlab\n");
  expect(await nl("context current")).toBe("prod\n");
  expect(await nl("context current", { NL_CONTEXT: "lab" })).toBe("lab\n");
  await nl("context rm prod");
  expect(await nl("context current")).toBe("");
  expect(await target()).toEqual(local);
});

test("reports a missing context, a missing certificate and an invalid contexts file", async () => {
  await expect(target("ps --context nope")).rejects.toThrow('context "nope" not found');
  await expect(nl("context use nope")).rejects.toThrow('context "nope" not found');
  const missing = `context add x --addr 10.0.0.1:7171 --ca-cert ${directory}/no.pem`;
  await expect(nl(missing)).rejects.toThrow(`certificate file ${directory}/no.pem not found`);
  mkdirSync(join(directory, ".config/nl"), { recursive: true });
  writeFileSync(join(directory, ".config/nl/contexts.json"), "{");

  await expect(target()).rejects.toThrow("contexts.json is not a valid contexts file");
  expect(await nl("context current")).toBe("");
});

test("concurrent changes to the contexts are serialised", async () => {
  const world = fakeWorld({});
  let adding: Promise<unknown> = Promise.resolve();

  await changeContexts(world, async (known) => {
    const waits = new Promise<void>((resolve) => {
      onPrinted = resolve;
    });
    adding = nl("context add second --data /second");
    await Promise.race([adding, waits]);
    return { ...known, contexts: { ...known.contexts, first: { data: "/first" } } };
  });
  await adding;

  expect(Object.keys(readContexts(world.env).contexts)).toEqual(["first", "second"]);
});
