import { setDefaultTimeout } from "bun:test";
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { measureCellsWith } from "../../engine/ui/view/cell-width.ts";
import { protectReceivedObjects } from "./match-object.ts";
import { TEST_ENVIRONMENT, TEST_MILLIS } from "./test-settings.ts";

/** Gives a plain `bun test` the settings and the files of `scripts/test`. */

const TEST_FILE = /\.test\.tsx?$/;
const root = join(import.meta.dir, "../..");
const words = process.platform === "linux" ? testArguments(process.pid) : null;

Object.assign(process.env, TEST_ENVIRONMENT);
protectReceivedObjects();
measureCellsWith(Bun.stringWidth);
if (!words?.some((word) => word.startsWith("--timeout"))) raiseTimeouts();
if (words?.every((word) => word.startsWith("-"))) await skipOtherTiers();

/** Bun leaves the arguments of `bun test` out of `process.argv`. */
function testArguments(pid: number): readonly string[] {
  const all = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0").slice(0, -1);
  return all.includes("--test-worker")
    ? testArguments(process.ppid)
    : all.slice(all.indexOf("test") + 1);
}

/** Bun resets the default timeout for each file, and bunfig.toml has no setting for it. */
function raiseTimeouts(): void {
  Bun.plugin({
    name: "default timeout",
    setup: (build) =>
      void build.onResolve({ filter: TEST_FILE }, () => void setDefaultTimeout(TEST_MILLIS)),
  });
}

/** `pathIgnorePatterns` would also hide a file that the command names. */
async function skipOtherTiers(): Promise<void> {
  const { tierOf } = await import("../../scripts/testing/tiers.ts");
  const load = ({ path }: Bun.OnLoadArgs): Bun.OnLoadResult => {
    const tier = tierOf(relative(root, path));
    const contents =
      tier === "ci" || tier === "release"
        ? `import { test } from "bun:test"; test.skipIf(true)("runs in scripts/test ${tier}", () => {});`
        : readFileSync(path, "utf8");
    return { contents, loader: path.endsWith("x") ? "tsx" : "ts" };
  };
  Bun.plugin({
    name: "other tiers",
    setup: (build) => void build.onLoad({ filter: TEST_FILE }, load),
  });
}
