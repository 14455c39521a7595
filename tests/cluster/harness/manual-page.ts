import { expect } from "bun:test";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "./lab.ts";
import type { LocalCluster } from "./local-cluster.ts";

export const MANUAL = join(import.meta.dir, "../../../cmd/help");

/** The pages of the reference that continue the example of the guide, in this order. */
export const SEQUELS = ["incremental", "git"] as const;

type Env = Readonly<Record<string, string>>;

export type Step = {
  /** The name in the prompt, as in `bea$`. It is empty for the reader's own commands. */
  readonly user?: string;
  readonly command: string;
  readonly expected: readonly string[];
};

/** A fenced code block. `file` is the name under which the page has the reader save it. */
export type Block = {
  readonly file: string | undefined;
  readonly language: string;
  readonly body: string;
};

export const blocksIn = (text: string): readonly Block[] =>
  [...text.matchAll(/(?:as\s`([^`]+)`:\n\n)?```(\w+)\n(.*?)```/gs)].map(
    ([, file, language = "", body = ""]) => ({ file, language, body }),
  );

/** The commands of `console` blocks, and a command that writes each "Save this as `FILE`:" block. */
export const stepsOf = (path: string): readonly Step[] => stepsIn(readFileSync(path, "utf8"));

export const stepsIn = (text: string): readonly Step[] => blocksIn(text).flatMap(stepsOfBlock);

export function stepsOfBlock({ file, language, body }: Block): readonly Step[] {
  if (file !== undefined) return [{ command: `printf %s ${quoted(body)} >${file}`, expected: [] }];
  if (language !== "console") return [];
  return body.split(/^(?=\w*\$ )/m).flatMap((part) => {
    const [, user = "", rest] = /^(\w*)\$ (.*)/s.exec(part.trimEnd()) ?? [];
    const [command, ...expected] = rest?.split("\n") ?? [];
    return command === undefined ? [] : [{ user, command, expected }];
  });
}

/** Printed before each command, to split the output of a page by command. */
const MARK = "--- next command:";

/** The environment of a shell in which `nl` uses this cluster. */
export function shellEnv(lab: Lab, cluster: LocalCluster): Env {
  mkdirSync(lab.path("bin"));
  const nl = `#!/bin/sh\nexec ${cluster.shellCommand()} "$@"\n`;
  writeFileSync(lab.path("bin", "nl"), nl, { mode: 0o755 });
  return { ...cluster.env, PATH: `${lab.path("bin")}:${cluster.env["PATH"]}` };
}

export function runPage(
  page: string,
  { lab, env }: { readonly lab: Lab; readonly env: Env },
): Promise<string> {
  const directory = lab.path(`page-${page}`);
  mkdirSync(directory);
  return runSteps(stepsOf(join(MANUAL, page)), { cwd: directory, env });
}

/** Expects every command to succeed and to print what the page shows. Returns all output. */
export async function runSteps(
  steps: readonly Step[],
  { cwd, env, sh = ["sh"] }: { cwd: string; env: Env; sh?: readonly string[] },
): Promise<string> {
  const script = steps.map(
    ({ command }) => `printf '%s\\n' ${quoted(`${MARK} ${command}`)}\n${command}`,
  );

  const shell = Bun.spawn([...sh, "-e", "-c", ["exec 2>&1", ...script].join("\n")], {
    cwd,
    env,
    stdin: "ignore",
  });
  const output = await shell.stdout.text();

  expect(await shell.exited, output.slice(-1_500)).toBe(0);
  const outputs = output.split(MARK).slice(1);
  for (const [at, { expected }] of steps.entries()) {
    const lines = (outputs[at] ?? "").split("\n");
    for (const line of expected) expect(lines, outputs[at]).toContain(line);
  }
  return output;
}

export const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
