import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { $ } from "bun";
import { declarationOf } from "../tests/surface/command-lines/declaration.ts";
import { generateLines } from "../tests/surface/command-lines/generate-lines.ts";
import { type Recording, readingOf } from "../tests/surface/command-lines/reading.ts";
import { parseWords, reject } from "./command-line.ts";

/** Records how the source of a release reads generated command lines. No command is run. */

const RANDOM_LINES = 6000;

const root = join(import.meta.dir, "..");
const { values } = parseWords({ options: { commit: { type: "string" } } });
const commit = values.commit ?? reject("name the release with --commit COMMIT");

// Below the root, so that imports resolve to its node_modules.
mkdirSync(join(root, "dist"), { recursive: true });
const source = mkdtempSync(join(root, "dist", "source-"));
try {
  await $`git -C ${root} archive ${commit} | tar -xC ${source}`;
  const { version } = await Bun.file(join(source, "package.json")).json();
  const { tree } = await import(join(source, "cmd/tree.ts"));
  const { dispatch } = await import(join(source, "cmd/cli/dispatch.ts"));
  const declaration = await declarationOf(tree);
  const lines: Recording["lines"][number][] = [];
  for (const words of generateLines(declaration, RANDOM_LINES)) {
    lines.push({ words, reading: await readingOf(dispatch(tree, words)) });
  }
  const file = join(root, "tests/surface/command-lines", `${version}.json.gz`);
  await Bun.write(file, Bun.gzipSync(JSON.stringify({ declaration, lines } satisfies Recording)));
  console.log(`recorded ${lines.length} lines in ${file}`);
} finally {
  rmSync(source, { recursive: true });
}
