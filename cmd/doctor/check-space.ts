import { existsSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { formatBytes } from "../../engine/ui/view/format.ts";
import { type Finding, fine, warning } from "./finding.ts";

/** What the entries of a node's data directory hold, by their names. */
const PARTS: readonly (readonly [RegExp, string])[] = [
  [/^(store|uploads)$/, "job data"],
  [/^tasks/, "task directories"],
  [/^(log\.sqlite|snapshots)/, "Raft log and snapshots"],
  [/^(audit$|nl\.log)/, "logs"],
  [/^ballast$/, "reserve for a full disk"],
];

const MEASURE_MILLIS_MAX = 20_000;

/** What uses the disk space of the nodes in the data directory `root`. Empty without a node. */
export async function findSpace(root: string): Promise<readonly Finding[]> {
  const entriesOf = (directory: string): readonly string[] =>
    (orNull(() => readdirSync(directory)) ?? []).map((name) => join(directory, name));
  const nodes = [root, ...entriesOf(root)].filter((one) => existsSync(join(one, "node.json")));
  const paths = nodes.flatMap(entriesOf);
  if (paths.length === 0) return [];
  const sizes = await measure(paths);
  if (sizes === null)
    return [warning("space", "could not be measured", `du -xh ${root} | sort -h | tail`)];
  const totals = new Map<string, number>();
  for (const [path, bytes] of sizes) {
    const [, part = "other"] = PARTS.find(([name]) => name.test(basename(path))) ?? [];
    totals.set(part, (totals.get(part) ?? 0) + bytes);
  }
  const parts = [...totals].sort(([, a], [, b]) => b - a);
  const total = formatBytes(parts.reduce((sum, [, bytes]) => sum + bytes, 0));
  const list = parts.map(([part, bytes]) => `${formatBytes(bytes)} ${part}`).join(", ");
  return [fine("space", `${total} in ${nodes.map((one) => basename(one)).join(", ")}: ${list}`)];
}

/** `du` counts hard links once. It fails for files that vanish meanwhile, but reports the rest. */
async function measure(
  paths: readonly string[],
): Promise<readonly (readonly [string, number])[] | null> {
  if (Bun.which("du") === null) return null;
  const du = Bun.spawn(["du", "-skx", "--", ...paths], {
    stderr: "ignore",
    timeout: MEASURE_MILLIS_MAX,
  });
  const lines = [...(await du.stdout.text()).matchAll(/^(\d+)\t(.*)$/gm)];
  await du.exited;
  return du.signalCode === null
    ? lines.map(([, kib, path = ""]) => [path, Number(kib) * 1024])
    : null;
}
