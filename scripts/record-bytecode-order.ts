import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { $ } from "bun";
import { Lab } from "./bench/lab/lab.ts";
import { up } from "./bench/lab/up-cluster.ts";
import { parseWords } from "./command-line.ts";

/**
 * Records which functions the everyday commands call, in `scripts/bytecode.order`. The build puts
 * their bytecode together, so that a command reads fewer pages of the binary (ADR-0238).
 */

/** The most frequent come first. */
const COMMANDS = [
  "nl version",
  "nl complete -- ru",
  "nl ps",
  "nl run -- echo hello",
  "nl submit --name one --outputs required -- sh -c 'echo hello >$NL_OUTPUTS/file'",
  "nl wait one",
  "nl logs one",
  "nl complete -- logs ''",
  "nl status",
  "nl cp one: copy",
  "nl ps --all -o json",
  "nl map -- echo {} ::: a b c",
  "nl apply -f schedules.yaml",
  "nl schedule add weekly --cron @weekly --here -- true",
  "nl schedule ls",
  "nl schedule get nightly",
  "nl schedule run nightly --follow",
  "nl flow run --wait flow.yaml",
  "nl node ls",
  "nl ps --all -o yaml",
];

const FILES = {
  "schedules.yaml":
    "schedules:\n  nightly: {cron: 0 3 * * *, timezone: UTC, here: ., run: echo hello}\n",
  "flow.yaml": "name: two\njobs:\n  a: {run: echo a}\n  b: {run: echo b, after: a}\n",
};

/** These lines name functions and modules that did not run. They would be most of the file. */
const UNUSED = /^[KN] /;

parseWords({});
const lab = new Lab(null);
try {
  const binary = join(lab.directory, "nl");
  await $`${process.execPath} ${join(import.meta.dir, "build.ts")} ${binary}`.quiet();
  const { root } = await up(lab, { name: "cluster", binary, driver: "process", nodes: 1 });
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(lab.directory, name), text);
  const env = {
    PATH: `${lab.directory}:${process.env["PATH"]}`,
    HOME: lab.directory,
    NL_DATA_DIR: root,
  };
  for (const [at, command] of COMMANDS.entries()) {
    console.error(command);
    const profile = join(lab.directory, `${String(at).padStart(3, "0")}.order`);
    await $`sh -c ${`exec </dev/null; ${command}`}`
      .env({ ...env, BUN_BYTECODE_ORDER_OUT: profile })
      .cwd(lab.directory)
      .quiet();
  }
  const lines = readdirSync(lab.directory)
    .filter((name) => name.endsWith(".order"))
    .sort()
    .flatMap((name) => readFileSync(join(lab.directory, name), "utf8").trimEnd().split("\n"));
  const used = new Set(lines.filter((line) => !UNUSED.test(line)));
  writeFileSync(join(import.meta.dir, "bytecode.order"), `${[...used].join("\n")}\n`);
} finally {
  await lab.close();
}
