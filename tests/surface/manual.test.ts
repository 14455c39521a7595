import { describe, expect, test } from "bun:test";
import { dispatch } from "../../cmd/cli/dispatch.ts";
import { roleTable } from "../../cmd/help/roles.ts";
import { GUIDE, REFERENCE } from "../../cmd/help/topics.ts";
import { tree } from "../../cmd/tree.ts";
import { program } from "../cluster/harness/program.ts";
import { listCommands } from "./command-tree.ts";

test("no command hides a page", async () => {
  for (const name of [...GUIDE.keys(), ...REFERENCE.keys()]) {
    expect(await dispatch(tree, ["help", name]), name).toMatchObject({ name });
  }
});

test("nl help lists the guide with its titles, and then the reference by subject", () => {
  const { stdout } = Bun.spawnSync([...program("help")]);

  const [, guide = "", reference = ""] = stdout.toString().split(/^(?:Reference|Guide, .*)\n/m);

  const names = reference.replace(/^ {2}\S.{17}/gm, "");
  expect(names.trim().split(/\s+/)).toEqual([...REFERENCE.keys()]);
  expect(reference).toMatch(/^ {2}Keep data +retention backups object-storage$/m);
  expect(guide.match(/(?<=^ +\d+ )\S+/gm)?.join()).toBe([...GUIDE.keys()].join());
  expect(guide).toMatch(/^ +7 pipelines +Build a pipeline$/m);
});

describe("nl help roles", () => {
  test("lists every visible command, and nothing else", async () => {
    const commands = await listCommands();
    const hidden = commands.filter(({ isHidden }) => isHidden).map(({ path }) => `${path} `);
    const visible = commands
      .filter(({ definition }) => definition.subCommands === undefined)
      .filter(({ path }) => !hidden.some((prefix) => `${path} `.startsWith(prefix)));

    const listed = (await roleTable(tree)).match(/(?<=`)nl( [a-z][a-z-]*)+/g);

    expect(new Set(listed)).toEqual(new Set(visible.map(({ path }) => path)));
  });

  test("shows the permissions that the API enforces, for each mode of a command", async () => {
    const table = await roleTable(tree);

    expect(table).toContain("| `nl logs` | - | own | yes | yes |");
    expect(table).toContain("| `nl certs rotate` | yes | yes | yes | yes |");
    expect(table).toContain("| `nl certs rotate --node` | - | - | - | yes |");
  });
});

describe("nl help --search", () => {
  const search = (...words: readonly string[]) => {
    const { stdout, stderr, exitCode } = Bun.spawnSync([...program("help", ...words)]);
    return { stdout: stdout.toString(), stderr: stderr.toString(), exitCode };
  };

  test("prints the page, the heading and the line, ignoring case", () => {
    const { stdout, exitCode } = search("--search", "sighup");

    expect(stdout).toMatch(/^nl help config: Reload the configuration\n {2}.*SIGHUP/m);
    expect(exitCode).toBe(0);
  });

  test("finds a phrase that continues on the next line", () => {
    expect(search("--search", "node applies the settings").stdout).toContain("nl help config: ");
  });

  test("finds commands and flags, and prints JSON", () => {
    const matches = JSON.parse(search("--search=drain", "-o", "json").stdout);

    expect(matches).toContainEqual(expect.objectContaining({ page: "drain", heading: "Command" }));
    expect(matches).toContainEqual(expect.objectContaining({ page: "agent", heading: "Flags" }));
  });

  test.each([
    [["--search", "(.*zebra"], 3, 'no manual page, command or flag mentions "(.*zebra"'],
    [["--search", " "], 2, "--search needs a word"],
    [["--search"], 2, "--search needs a value"],
    [["--search", "exit", "code"], 2, 'unexpected argument "code"'],
  ])("%p exits with %d", (words, exitCode, message) => {
    const stderr = expect.stringContaining(message);

    expect(search(...words)).toEqual({ stdout: "", stderr, exitCode });
  });
});
