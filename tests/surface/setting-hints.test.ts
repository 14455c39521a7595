import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dir, "../..");

/** `nl down`, and soon after it `nl up`, a setting's variable, or a command that a template fills in. */
const RESTART = /(?:nl|\}) down\b[^.|]{0,60}?(?:nl up|NL_[A-Z]|&& \$\{)|after `?nl down/s;

test("no hint and no page stops the cluster to change a setting", () => {
  const files = new Bun.Glob("{cmd,engine,tui}/**/*.{ts,tsx,md}").scanSync(ROOT);
  const paths = ["README.md", ...files].filter((path) => !/\.test\.ts$|\/adr\//.test(path));

  const found = paths.filter((path) => RESTART.test(readFileSync(join(ROOT, path), "utf8")));

  expect(paths.length).toBeGreaterThan(500);
  expect(found).toEqual([]);
});
