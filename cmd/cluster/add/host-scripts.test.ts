import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MESSAGE_PREFIX } from "./messages.ts";
import { oldHostDirectories } from "./open-host.ts";
import { checkSudo } from "./reboot-machine.ts";
import { remoteScript } from "./remote-script.ts";
import { SshSession } from "./ssh-session.ts";

const root = mkdtempSync(join(tmpdir(), "nl-host-"));
afterAll(() => rmSync(root, { recursive: true }));

/** A home with these scripts in its PATH. */
function createHome(programs: Readonly<Record<string, string>>) {
  const home = mkdtempSync(join(root, "it's-"));
  for (const [name, script] of Object.entries(programs))
    writeFileSync(join(home, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return { HOME: home, PATH: `${home}:${process.env["PATH"]}` };
}

test("the shell of a host reports the old task hosts of a node", async () => {
  const env = createHome({ id: "echo 1000" });
  const node = join(env.HOME, 'a "node"');
  const running = ["tasks", "tasks-120001", "tasks-13", "other/tasks-9"].map((name) =>
    join(node, name),
  );
  await using host = Bun.spawn(["sh", "-c", "echo; read -r _", ...running], { stdin: "pipe" });
  await host.stdout.values().next();

  const { stdout } = Bun.spawnSync(["sh"], { env, stdin: Buffer.from(remoteScript(null)) });

  const greeting = JSON.parse(`${stdout}`.trim().slice(MESSAGE_PREFIX.length));
  expect(oldHostDirectories(greeting, node)).toEqual(running.slice(0, 2));
});

const INSTALLED = '#!/bin/sh\ncat >"$HOME/requests"\n';
/** It replaces the binary and the settings, and restores nothing. */
const incoming = (end: string): string => `#!/bin/sh
read -r request; cp "$0" "$2.x"; mv "$2.x" "$2"; echo new >"$HOME/node/added.json"; echo changed; ${end}\n`;

test.each([
  ["crashes", "kill -KILL $$", [], true],
  ["is not kept", "cat", [], true],
  ["is kept", "cat", ["keep"], false],
])("the shell of a host decides the fate of a binary that %s", async (_, end, more, isRestored) => {
  // As root, the script would install into /usr/local.
  const env = createHome({ id: "echo 1000" });
  const [directory, lib] = [join(env.HOME, "node"), join(env.HOME, ".local/lib/nl")];
  for (const one of [directory, lib]) mkdirSync(one, { recursive: true });
  writeFileSync(join(lib, "nl"), INSTALLED, { mode: 0o755 });
  writeFileSync(join(directory, "added.json"), "old\n");
  const shell = Bun.spawn(["sh"], { env, stdin: "pipe", stderr: "ignore" });
  const lines = shell.stdout.pipeThrough(new TextDecoderStream()).values();
  const send = async (text: string, reply: string): Promise<void> => {
    shell.stdin.write(text);
    await shell.stdin.flush();
    while ((await lines.next()).value?.includes(reply) === false);
  };

  await send(remoteScript({ directory, servers: [] }), '"host"');
  await send(`${incoming(end).length}\n${incoming(end)}`, "copied");
  await send('{"kind":"replace"}\n', "changed");
  for (const kind of more) await send(`{"kind":"${kind}"}\n`, kind);
  await shell.stdin.end();

  expect(await shell.exited).toBe(0);
  expect(readdirSync(lib)).toEqual(["nl"]);
  expect(readFileSync(join(lib, "nl"), "utf8")).toBe(isRestored ? INSTALLED : incoming(end));
  expect(readFileSync(join(directory, "added.json"), "utf8")).toBe(isRestored ? "old\n" : "new\n");
  expect(readdirSync(env.HOME).includes("requests")).toBe(isRestored);
});

test("a binary that hangs fails its step, and its session can still be ended", async () => {
  const session = new SshSession("box", { env: createHome({ ssh: "cat >/dev/null" }) });

  await expect(session.receiveInTime("started", 10)).rejects.toThrow("has not responded");

  expect(await session.finish(60_000)).toBe(true);
});

test.each([
  ["a rule with a password", "Commands: ALL\nMatched: /sbin/reboot", "", false],
  ["a rule without one", "Options: !authenticate\nMatched: /sbin/reboot", "", true],
  [
    "a default without one",
    "Commands: ALL\nMatched: /sbin/reboot",
    "env_reset, !authenticate",
    true,
  ],
  ["a sudo that prints no rule", "/sbin/reboot", "", true],
])("the check of a reboot reads %s", (_, rule, defaults, isAllowed) => {
  const env = createHome({
    sudo: `if [ "$2" = -ll ]; then echo '${rule}'; else echo '${defaults}'; fi`,
  });

  expect(checkSudo(["reboot"], env).ok).toBe(isAllowed);
});
