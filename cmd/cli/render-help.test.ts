import { expect, test } from "bun:test";
import { tree } from "../tree.ts";
import { resolve } from "./command.ts";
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
  const help = await renderHelp(version, helpContext);

  expect(help).toMatch(/--no-color +Disable colour \(env NO_COLOR\)/);
});

test("nl --help lists every visible command once, under a title", async () => {
  const help = await renderHelp(tree, { ...helpContext, path: ["nl"] });

  const listed = [...help.matchAll(/^ {2}([a-z-]+) {3,}\S/gm)].map(([, name]) => name);
  const hidden = ["job", "task-host", "install-node", "complete"];
  const all = Object.keys(await resolve(tree.subCommands ?? {}));
  expect(listed.toSorted()).toEqual(all.filter((name) => !hidden.includes(name)).toSorted());
  expect(all).toEqual(expect.arrayContaining(Object.values(SECTIONS).flat()));
  expect(help).toMatch(/\n\nRun jobs\n {2}run /);
  expect(help).toMatch(/\n\nOther commands\n/);
});
