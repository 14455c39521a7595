import { chownSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { assert } from "../../../engine/lib/assert.ts";
import type { Lab } from "./lab.ts";
import { isIsolated } from "./network.ts";
import { type Outcome, runNl } from "./run-nl.ts";

export type Account = {
  readonly home: string;
  /** The start of an argv that runs a program as the account. */
  readonly prefix: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Runs a shell script in the home directory. */
  readonly shell: (script: string) => Promise<Outcome>;
};

const FIRST_ID = 47_000;

/**
 * Ordinary Unix accounts with private home directories and the lab's `bin` in their path. They exist
 * only in the mount namespace of `isolatedCommand`.
 */
export function createAccounts<Name extends string>(
  lab: Lab,
  names: readonly Name[],
): Record<Name, Account> {
  assert(isIsolated, "the accounts of the machine are never changed");
  const users = names.map((name, i) => ({ name, id: FIRST_ID + i, home: lab.path(name) }));
  extendEtc(lab.path("etc"), {
    passwd: users.map(({ name, id, home }) => `${name}:x:${id}:${id}::${home}:/bin/sh\n`),
    group: users.map(({ name, id }) => `${name}:x:${id}:\n`),
    // In a container this file is a mount, which the overlay would hide.
    hosts: [],
  });
  const accounts = users.map(({ name, id, home }) => {
    mkdirSync(home, { mode: 0o700 });
    chownSync(home, id, id);
    const prefix = ["setpriv", `--reuid=${id}`, `--regid=${id}`, "--clear-groups"];
    const env = { ...lab.env, HOME: home, USER: name, PATH: `${lab.path("bin")}:/usr/bin:/bin` };
    const shell = (script: string) =>
      runNl(["sh", "-ec", script], { program: prefix, env, cwd: home });
    return [name, { home, prefix, env, shell }];
  });
  return Object.fromEntries(accounts);
}

/**
 * Appends lines to files in /etc. It covers the directory, because Linux detaches a mount on a file
 * when another namespace replaces that file, as `useradd` does.
 */
function extendEtc(layer: string, added: Readonly<Record<string, readonly string[]>>): void {
  mkdirSync(layer, { mode: 0o755 });
  for (const [file, lines] of Object.entries(added)) {
    const text = readFileSync(`/etc/${file}`, "utf8") + lines.join("");
    writeFileSync(`${layer}/${file}`, text, { mode: 0o644 });
  }
  const options = `lowerdir=${layer}:/etc`;
  const { success } = Bun.spawnSync(["mount", "-t", "overlay", "-o", options, "overlay", "/etc"]);
  assert(success, "root can mount in its own namespace");
}
