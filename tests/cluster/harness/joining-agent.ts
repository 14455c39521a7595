import { readFileSync } from "node:fs";
import type { Lab } from "./lab.ts";
import { program } from "./program.ts";

export type JoiningAgent = {
  readonly pid: number;
  readonly exited: Promise<number>;
  /** Its stderr since it was started. */
  output(): string;
};

/** Numbers the agents' log files; each start has its own. */
let started = 0;

/** Starts `nl agent` with a directory that it creates itself or that already exists. */
export function startJoining(
  lab: Lab,
  directory: string,
  flags: readonly string[] = [],
): JoiningAgent {
  started += 1;
  const logPath = lab.path(`agent-${started}.log`);
  const roles = flags.includes("--roles") ? [] : ["--roles", "server"];
  const words = ["agent", "--dir", directory, ...roles, ...flags];
  const child = Bun.spawn([...program(...words)], {
    env: lab.env,
    stdin: "ignore",
    stdout: "ignore",
    stderr: Bun.file(logPath),
  });
  return { pid: child.pid, exited: child.exited, output: () => readFileSync(logPath, "utf8") };
}
