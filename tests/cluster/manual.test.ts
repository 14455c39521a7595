import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { run } from "../../cmd/jobs/run.ts";
import { submit } from "../../cmd/jobs/submit.ts";
import { map } from "../../cmd/map/map.ts";
import { isLongRun } from "../support/long-run.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** Runs the examples of each manual page in a shell, against a real cluster. See cmd/help/README.md. */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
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

const EXAMPLE_FILES = {
  "src/a": "",
  "a.csv": "",
  "samples.csv": "sample,reads\ns1,a.csv\n",
  "config.json": "{}",
  "query.sql": "",
  "job.yaml": "run: date",
};
/** Another program, an existing object, or time. */
const NEEDS_MORE = /make test|flac|generate-jobs|--secret|--attach|--type|sleep/;

const shellEnv = () => ({ ...cluster.env, PATH: `${lab.path("bin")}:${cluster.env["PATH"]}` });

describe("the manual", () => {
  beforeAll(async () => {
    mkdirSync(lab.path("bin"));
    const nl = `#!/bin/sh\nexec ${cluster.shellCommand()} "$@"\n`;
    writeFileSync(lab.path("bin", "nl"), nl, { mode: 0o755 });
    // A container costs far more CPU time than a process sandbox.
    await cluster.up("--driver", isLongRun ? "auto" : "process");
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
        env: shellEnv(),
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

  test("the examples of the commands that run jobs succeed, given the files that they name", async () => {
    const examples = [run, map, submit]
      .flatMap(({ strict }) => strict.examples)
      .filter((example) => !NEEDS_MORE.test(example));

    const failures = await Promise.all(
      examples.map(async (example, at) => {
        const cwd = lab.path(`example-${at}`);
        for (const [name, text] of Object.entries(EXAMPLE_FILES)) {
          mkdirSync(dirname(join(cwd, name)), { recursive: true });
          writeFileSync(join(cwd, name), text);
        }
        const shell = Bun.spawn(["sh", "-c", `exec 2>&1; ${example}`], {
          cwd,
          env: shellEnv(),
          stdin: "ignore",
        });
        const output = await shell.stdout.text();
        return (await shell.exited) === 0 ? [] : `${example}: ${output}`;
      }),
    );

    expect(examples.length).toBeGreaterThan(10);
    expect(failures.flat()).toEqual([]);
  }, 120_000);
});

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
