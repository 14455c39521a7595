import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { extractRelease, isInHistory, RELEASE_1_6 } from "../../cluster/harness/old-build.ts";

/** The pages of 1.6.0 by name, with its README as `README`. Empty in a shallow clone. */
export async function releasedPages(): Promise<ReadonlyMap<string, string>> {
  if (!(await isInHistory(RELEASE_1_6))) return new Map();
  const directory = mkdtempSync(join(tmpdir(), "nl-manual-"));
  try {
    await extractRelease(RELEASE_1_6, directory, ["README.md", "cmd/help/*.md"]);
    const paths = readdirSync(join(directory, "cmd/help"))
      .filter((name) => name !== "README.md")
      .sort()
      .map((name) => `cmd/help/${name}`);
    const read = (path: string): string => readFileSync(join(directory, path), "utf8");
    return new Map([...paths, "README.md"].map((path) => [basename(path, ".md"), read(path)]));
  } finally {
    rmSync(directory, { recursive: true });
  }
}
