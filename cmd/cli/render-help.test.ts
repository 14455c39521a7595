import { expect, test } from "bun:test";
import { listCommands } from "../../tests/surface/command-tree.ts";
import { tree } from "../tree.ts";
import { GLOBAL_ARGS } from "./args.ts";
import { isLeaf, resolve } from "./command.ts";
import { dispatch } from "./dispatch.ts";
import { SECTIONS } from "./help-sections.ts";
import { asTyped } from "./program-name.ts";
import { renderHelp } from "./render-help.ts";
import { version } from "./version-command.ts";

const helpContext = {
  path: ["nl", "version"],
  columns: 80,
  asTyped: (line: string) => asTyped(line, { NL_PROGRAM: "scripts/nl" }),
};

test("examples can be pasted from a clone", async () => {
  expect(await renderHelp(version, helpContext)).toContain("  scripts/nl version -o json\n");
});

test("a flag that is on by default is listed in its --no- form", async () => {
  const help = await renderHelp(tree, { ...helpContext, path: ["nl"], isComplete: true });

  expect(help).toMatch(/--no-color +Disable colour \(env NO_COLOR\)/);
});

test("nl --help fits a screen, lists only existing commands and points to nl help", async () => {
  const help = await renderHelp(tree, { ...helpContext, path: ["nl"] });

  const listed = [...help.matchAll(/^ {2}([a-z-]+) {3,}\S/gm)].map(([, name]) => name);
  expect(help.trimEnd().split("\n").length).toBeLessThanOrEqual(30);
  expect(listed).toContain("run");
  expect(Object.keys(await resolve(tree.subCommands ?? {}))).toEqual(
    expect.arrayContaining(listed),
  );
  expect(help).toEndWith(": scripts/nl help\n");
});

test("a command's help lists each of its flags once, in groups that fit a screen", async () => {
  for (const { path, definition } of await listCommands()) {
    if (!isLeaf(definition)) continue;
    const options = { ...helpContext, path: path.split(" "), isComplete: true };
    const help = await renderHelp(definition, options);

    const groups = help
      .split("\n\n")
      .map((part) => part.match(/^ {2}(-\w,| {3}) --[\w-]+/gm) ?? []);
    const own = Object.keys(definition.args).filter((name) => !(name in GLOBAL_ARGS));
    expect(new Set(groups.flat()).size, path).toBe(own.length);
    expect(groups.flat(), path).toHaveLength(own.length);
    expect(Math.max(...groups.map(({ length }) => length)), path).toBeLessThanOrEqual(24);
    expect(help, path).toMatch(/\nGlobal flags: .*\n$/);
  }
});

test("nl run --help fits 50 lines, and --help --all has the rest", async () => {
  const helpOf = async (...words: readonly string[]): Promise<string> => {
    const found = await dispatch(tree, words);
    return found.kind === "help" ? renderHelp(found.command, { ...helpContext, ...found }) : "";
  };

  const brief = await helpOf("run", "--help");
  const complete = await helpOf("run", "--help", "--all");

  expect(brief.trimEnd().split("\n").length).toBeLessThanOrEqual(50);
  expect(brief).toContain("--here");
  expect(brief).toContain("nl run --help --all");
  expect(brief).not.toContain("--priority");
  expect(complete).toContain("--priority");
});

test("nl help lists every visible command once, under a title", async () => {
  const help = await renderHelp(tree, { ...helpContext, path: ["nl"], isComplete: true });

  const listed = [...help.matchAll(/^ {2}([a-z-]+) {3,}\S/gm)].map(([, name]) => name);
  const hidden = ["job", "task-host", "copy-artifacts", "install-node", "complete"];
  const all = Object.keys(await resolve(tree.subCommands ?? {}));
  expect(listed.toSorted()).toEqual(all.filter((name) => !hidden.includes(name)).toSorted());
  expect(all).toEqual(expect.arrayContaining(Object.values(SECTIONS).flat()));
  expect(help).toMatch(/\n\nRun jobs\n {2}run /);
  expect(help).toMatch(/\n\nOther commands\n/);
});
