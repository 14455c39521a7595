import { join } from "node:path";
import { parseWords } from "./command-line.ts";
import { manPages } from "./man/man-pages.ts";

/** Writes the man pages to dist/man, or to `--out DIRECTORY`. */

const { values } = parseWords({ options: { out: { type: "string" } } });
const out = values.out ?? join(import.meta.dir, "..", "dist", "man");
for (const [path, text] of await manPages()) await Bun.write(join(out, path), text);
console.log(out);
