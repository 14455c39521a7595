import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** Runs the examples of each manual page in a shell, against a real cluster. See cmd/help/README.md. */

const lab = new Lab();
const cluster = await LocalCluster.place(lab, "dev");
afterAll(() => lab.close());

const MANUAL = join(import.meta.dir, "../../cmd/help");
const pages = readdirSync(MANUAL).filter((name) => name.endsWith(".md") && name !== "README.md");

type Step = { readonly command: string; readonly expected: readonly string[] };

/** The commands of `console` blocks, and a command that writes each "Save this as `FILE`:" block. */
function stepsOf(page: string): readonly Step[] {
  const text = readFileSync(join(MANUAL, page), "utf8");
  const blocks = text.matchAll(/(?:as\s`([^`]+)`:\n\n)?```(\w+)\n(.*?)```/gs);
  return [...blocks].flatMap(([, file, language, body = ""]): readonly Step[] => {
    if (file !== undefined)
      return [{ command: `printf %s ${quoted(body)} >${file}`, expected: [] }];
    if (language !== "console") return [];
    return body
      .split(/^\$ /m)
      .slice(1)
      .map((part) => {
        const [command = "", ...expected] = part.trimEnd().split("\n");
        return { command, expected };
      });
  });
}

/** Printed before each command, to split the output of a page by command. */
const MARK = "--- next command:";

describe("the manual", () => {
  beforeAll(async () => {
    mkdirSync(lab.path("bin"));
    const nl = `#!/bin/sh\nexec ${cluster.shellCommand()} "$@"\n`;
    writeFileSync(lab.path("bin", "nl"), nl, { mode: 0o755 });
    await cluster.up();
  });

  test.each(pages)(
    "%s: every command succeeds and prints what the page shows",
    async (page) => {
      const steps = stepsOf(page);
      const directory = lab.path(`page-${page}`);
      mkdirSync(directory);
      const script = steps.map(
        ({ command }) => `printf '%s\\n' ${quoted(`${MARK} ${command}`)}\n${command}`,
      );

      const shell = Bun.spawn(["sh", "-e", "-c", ["exec 2>&1", ...script].join("\n")], {
        cwd: directory,
        env: { ...cluster.env, PATH: `${lab.path("bin")}:${cluster.env["PATH"]}` },
        stdin: "ignore",
      });
      const output = await shell.stdout.text();

      expect(await shell.exited, output.slice(-1_500)).toBe(0);
      const outputs = output.split(MARK).slice(1);
      for (const [at, { expected }] of steps.entries()) {
        const lines = (outputs[at] ?? "").split("\n");
        for (const line of expected) expect(lines, outputs[at]).toContain(line);
      }
    },
    240_000,
  );
});

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
