import { appendFileSync, readFileSync } from "node:fs";
import {
  INSTRUCTIONS_VARIABLE,
  type Instructions,
  type JournalEntry,
  type Outcome,
  PROBE_FUNCTION,
} from "./journal.ts";

/**
 * Runs in each test process. It replaces modules as they load, so a test that reads the source as
 * text cannot fail because of a mutant. It writes at once, because the process may be killed.
 */

const OUTCOMES: readonly Outcome[] = ["true", "false", "truthy", "falsy"];

const { modules, testFiles, journalPath }: Instructions = JSON.parse(
  readFileSync(process.env[INSTRUCTIONS_VARIABLE] ?? "", "utf8"),
);
const seen = new Set<number>();

Object.assign(globalThis, { [PROBE_FUNCTION]: record });
Bun.plugin({
  name: "conditions",
  setup: (build) => {
    build.onLoad({ filter: anyOf(Object.keys(modules)) }, ({ path }) => load(path, modules[path]));
    build.onLoad({ filter: anyOf(testFiles) }, ({ path }) => {
      seen.clear();
      write({ kind: "start", testFile: path, at: Date.now() });
      return load(path);
    });
  },
});

function record<Value>(probe: number, value: Value): Value {
  const index = (value ? 0 : 1) + (typeof value === "boolean" ? 0 : 2);
  const key = probe * OUTCOMES.length + index;
  if (seen.has(key)) return value;
  seen.add(key);
  write({ kind: "value", probe, outcome: OUTCOMES[index] ?? "true" });
  return value;
}

function write(entry: JournalEntry): void {
  appendFileSync(journalPath, `${JSON.stringify(entry)}\n`);
}

function load(path: string, contents = readFileSync(path, "utf8")): Bun.OnLoadResult {
  return { contents, loader: path.endsWith("x") ? "tsx" : "ts" };
}

function anyOf(paths: readonly string[]): RegExp {
  const escaped = paths.map((path) => path.replace(/[$()*+.?[\\\]^{|}]/g, "\\$&"));
  return new RegExp(`^(${escaped.join("|")})$`);
}
