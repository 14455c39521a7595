import { err, ok, type Result } from "../../engine/lib/result.ts";
import type { Sources } from "../testing/import-graph.ts";

type Blob = { readonly id: string; readonly path: string };

const MODULE_ENTRY = /^\d+ blob (\w+)\t(.+\.tsx?)$/s;

/**
 * The TypeScript modules that `root` had in a commit. An error is for the user. It uses only git's
 * plumbing, whose output does not depend on the user's settings or on the index.
 */
export function readCommitSources(
  root: string,
  commit: string,
  program: string | null = Bun.which("git"),
): Result<Sources, string> {
  if (program === null) return err("--since needs git; install it, or name the files instead");
  const git = (words: readonly string[], input = ""): Result<Buffer, string> => {
    const run = Bun.spawnSync([program, ...words], { cwd: root, stdin: Buffer.from(input) });
    if (run.success) return ok(run.stdout);
    return err(`git ${words[0]} failed in ${root}: ${run.stderr.toString().trim()}`);
  };
  const repository = git(["rev-parse", "--git-dir"]);
  if (!repository.ok) return repository;
  const id = git(["rev-parse", "--verify", "--end-of-options", `${commit}^{commit}`]);
  if (!id.ok) return err(`--since "${commit}" names no commit; git log lists them`);
  const tree = git(["ls-tree", "-r", "-z", id.value.toString().trim()]);
  if (!tree.ok) return tree;
  const blobs = modulesOf(tree.value.toString());
  const batch = git(["cat-file", "--batch"], blobs.map((blob) => `${blob.id}\n`).join(""));
  return batch.ok ? splitBatch(batch.value, blobs, commit) : batch;
}

function modulesOf(listing: string): readonly Blob[] {
  return listing.split("\0").flatMap((entry) => {
    const [, id, path] = MODULE_ENTRY.exec(entry) ?? [];
    return id === undefined || path === undefined ? [] : { id, path };
  });
}

/** Each blob is a line `ID blob BYTES`, its content and a newline, or only a line `ID missing`. */
function splitBatch(
  output: Buffer,
  blobs: readonly Blob[],
  commit: string,
): Result<Sources, string> {
  const sources = new Map<string, string>();
  let offset = 0;
  for (const { path } of blobs) {
    const start = output.indexOf("\n", offset) + 1;
    const [, type, bytes] = output.toString("utf8", offset, start).split(" ");
    if (type !== "blob") return err(`git cannot read ${path} of ${commit}`);
    const end = start + Number(bytes);
    sources.set(path, output.toString("utf8", start, end));
    offset = end + 1;
  }
  return ok(sources);
}
