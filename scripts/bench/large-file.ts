import { readFileSync, statfsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { nodeDirectory } from "../../cmd/data-root/cluster-file.ts";
import { awaitHolders } from "./lab/await-holders.ts";
import type { Lab } from "./lab/lab.ts";
import { need } from "./lab/running-cluster.ts";
import { requireTargets } from "./lab/targets.ts";
import { connectClient, nlCommand, up } from "./lab/up-cluster.ts";
import type { BenchOptions } from "./options.ts";

const BYTES = Math.round(Number(process.env["NL_BENCH_GIBIBYTES"] ?? 9) * 1024 ** 3);
/** A pack on each node, and the step's input in the cache and in its directory. */
const COPIES_MAX = 5;
const MEMORY_BYTES_MAX = 600e6;

/** One artifact goes to a step on another node, loses its first node, and is downloaded. */
export async function benchLargeFile(lab: Lab, { binary }: BenchOptions): Promise<void> {
  const { bavail, bsize } = statfsSync(lab.directory);
  if (bavail * bsize < COPIES_MAX * BYTES) {
    throw new Error(
      `${lab.directory} needs ${COPIES_MAX * BYTES} free bytes: choose another with --data`,
    );
  }
  const cluster = await up(lab, { name: "large", binary, driver: "process" });
  const client = connectClient(cluster);
  lab.onClose(async () => client.close());
  const before = need(await client.getStatus());
  // The loss of the leader would need an election.
  const [first, second] = cluster.nodes.filter(({ id }) => id !== before.leaderId);
  if (first === undefined || second === undefined) throw new Error("there are too few followers");
  const peaks = new Map<string, number>();
  const nl = async (words: readonly string[], read = textOf): Promise<string> => {
    const child = Bun.spawn([...nlCommand(binary, "--data", cluster.root, ...words)]);
    const printed = await read(child.stdout);
    if ((await child.exited) !== 0) throw new Error(`nl ${words.join(" ")} failed`);
    peaks.set(`nl ${words[0]}`, child.resourceUsage()?.maxRSS ?? Number.NaN);
    return printed;
  };
  const notePeaks = ({ id, agent, host }: typeof first): void => {
    peaks.set(`agent of ${id}`, peakBytes(agent)).set(`task host of ${id}`, peakBytes(host));
  };
  const write = on(first.id, `head -c ${BYTES} /dev/urandom | tee file | sha256sum`);
  const job = await timed(
    "written",
    nl(["submit", "-q", "--wait", "--artifact", "file", ...write]),
  );
  const written = await nl(["logs", job]);
  const read = await timed(
    "read by the next step",
    nl(["run", "--after", job, ...on(second.id, "cat */file | sha256sum")]),
  );
  await timed("second copy recorded", awaitHolders(cluster, job, 2));
  notePeaks(first);
  for (const pid of [first.agent, first.host]) process.kill(pid, "SIGKILL");
  await rm(`${nodeDirectory(cluster.root, first.id)}/store`, { recursive: true });
  const downloaded = await timed(
    `downloaded without ${first.id}`,
    nl(["cp", `${job}:file`, "-"], hashOf),
  );
  for (const node of cluster.nodes) if (node !== first) notePeaks(node);
  const { term } = need(await client.getStatus());
  // The logs are deleted with the cluster, and only they can explain an election.
  for (const { id } of term === before.term ? [] : cluster.nodes) {
    console.error(`log of ${id}:`);
    console.error(readFileSync(`${nodeDirectory(cluster.root, id)}/nl.log`, "utf8"));
  }
  requireTargets([
    equal("hash in the next step", read, written),
    equal("hash of the download", downloaded, written),
    equal("elections", `${term - before.term}`, "0"),
    ...[...peaks].map(([name, bytes]) => ({
      name: `peak memory, ${name}`,
      value: `${Math.round(bytes / 1e6)} MB`,
      target: `≤ ${MEMORY_BYTES_MAX / 1e6} MB`,
      holds: bytes <= MEMORY_BYTES_MAX,
    })),
  ]);
}

const on = (node: string, script: string): readonly string[] => [
  ...["--require", `node=${node}`, "--timeout", "1h", "--cpu", "1"],
  ...["--", "sh", "-c", script],
];

const equal = (name: string, value: string, target: string) => ({
  name,
  value: value.slice(0, 16),
  target: target.slice(0, 16),
  holds: value === target,
});

const textOf = async (stream: ReadableStream<Uint8Array>): Promise<string> =>
  (await new Response(stream).text()).trim();

/** As `sha256sum` prints it. */
async function hashOf(stream: ReadableStream<Uint8Array>): Promise<string> {
  const hasher = new Bun.CryptoHasher("sha256");
  for await (const chunk of stream) hasher.update(chunk);
  return `${hasher.digest("hex")}  -`;
}

const peakBytes = (pid: number): number =>
  1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);

async function timed<T>(name: string, work: Promise<T>): Promise<T> {
  const start = performance.now();
  const result = await work;
  console.log(`${name}: ${((performance.now() - start) / 1000).toFixed(1)} s`);
  return result;
}
