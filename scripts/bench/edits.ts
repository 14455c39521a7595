import { randomBytes } from "node:crypto";
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { UPLOADS_DIRECTORY } from "../../engine/model/node/host-directories.ts";
import { RELEASE_1_3 } from "../../tests/cluster/harness/old-build.ts";
import { childrenCpuMillis, processCpuMillis } from "./lab/cpu-meter.ts";
import type { Lab } from "./lab/lab.ts";
import { median, rate, ratio, table } from "./lab/statistics.ts";
import { requireTargets, type TargetResult } from "./lab/targets.ts";
import { type Nl, startCluster, timeScript } from "./lab/timed-row.ts";
import { verdictOf } from "./lab/verdict.ts";
import { type BenchOptions, isSelected } from "./options.ts";
import { buildBoth, leadFromFirstNode, type Pair, untilIdle } from "./release.ts";

type Shape = { readonly name: string; readonly files: number; readonly largeBytes: number };
type Cost = { readonly millis: number; readonly cpuMillis: number; readonly storedBytes: number };
type Round = Pair<Cost> & { readonly rsync: Cost };
type Row = { readonly name: string; readonly isEdit: boolean; readonly rounds: Round[] };

const SCALE = Number(process.env["NL_BENCH_SCALE"] ?? 1);
const [MEGABYTES, FILES] = [Math.ceil(400 * SCALE), Math.ceil(20_000 * SCALE)];
const SMALL: Shape = { name: "small directory", files: 20, largeBytes: 0 };
const SHAPES: readonly Shape[] = [
  SMALL,
  { name: `file of ${MEGABYTES} MB`, files: 1, largeBytes: MEGABYTES * 1e6 },
  { name: `${FILES} files`, files: FILES, largeBytes: 0 },
];
/** Its rounds are short and noisy. */
const SMALL_ROUNDS_FACTOR = 4;
/** 20,000 files have 154 MB. */
const FILE_BYTES_MAX = 15_400;
/** The client does not remember newer files, and a real project is older than this. */
const AGE_MILLIS = 2_100;
const STORED_BYTES_MAX = 10e6;
const CPU_RATIO_MAX = 0.2;

/**
 * The first upload of a directory, and one after an edit. The targets compare this build with
 * release 1.3.0, which does not divide uploads.
 */
export async function benchEdits(lab: Lab, options: BenchOptions): Promise<void> {
  if (options.rounds < 2) throw new Error("noise cannot be measured with fewer than two rounds");
  if (Bun.which("rsync") === null) throw new Error("rsync is not installed");
  const shapes = SHAPES.filter(({ name }) => isSelected(options, name));
  if (shapes.length === 0) throw new Error("no row is selected");
  const binaries = await buildBoth(lab, options, RELEASE_1_3);
  const start = async (name: keyof Pair<Nl>): Promise<Nl> => {
    const nl = await startCluster(lab, { name, binary: binaries[name], driver: "process" });
    await leadFromFirstNode(nl.cluster);
    await timeScript(`${nl.command} run -- true`);
    return nl;
  };
  const sides = { current: await start("current"), released: await start("released") };
  const rows: Row[] = [];
  for (const shape of shapes) rows.push(...(await measureShape(shape, sides, { lab, options })));
  console.log(costTable(rows));
  requireTargets(rows.flatMap(targetsOf));
}

async function measureShape(
  shape: Shape,
  sides: Pair<Nl>,
  { lab, options }: { readonly lab: Lab; readonly options: BenchOptions },
): Promise<readonly Row[]> {
  const first: Row = { name: `${shape.name}, first`, isEdit: false, rounds: [] };
  const edit: Row = { name: `${shape.name}, edit`, isEdit: true, rounds: [] };
  const count = options.rounds * (shape === SMALL ? SMALL_ROUNDS_FACTOR : 1);
  for (let round = 0; round < count; round++) {
    const directory = join(lab.directory, `${shape.name} ${round}`);
    const edited = fileName(Math.floor(((round + 0.5) / count) * shape.files));
    createFiles(directory, shape);
    if (shape !== SMALL) await Bun.sleep(AGE_MILLIS);
    await addRound(first, sides, { directory, edited });
    writeFileSync(join(directory, edited), "edited\n", { flag: "a" });
    if (shape !== SMALL) await addRound(edit, sides, { directory, edited });
    for (const path of [directory, `${directory}.copy`]) rmSync(path, { recursive: true });
  }
  return shape === SMALL ? [first] : [first, edit];
}

const fileName = (at: number): string =>
  `src/${Math.floor(at / 1_000)}/${Math.floor(at / 25)}/${at}`;

function createFiles(directory: string, { files, largeBytes }: Shape): void {
  for (let at = 0; at < files; at++) {
    const path = join(directory, fileName(at));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, randomBytes(Bun.hash.xxHash32(`${at}`) % FILE_BYTES_MAX));
  }
  if (largeBytes > 0) writeFileSync(join(directory, "data"), randomBytes(largeBytes));
}

/** The scheduler chooses the node. The order of the builds alternates. */
async function addRound(
  { name, rounds }: Row,
  sides: Pair<Nl>,
  { directory, edited }: { readonly directory: string; readonly edited: string },
): Promise<void> {
  const upload = (nl: Nl): Promise<Cost> =>
    measure(
      nl,
      `set -e; cd '${nl.directory}'
      XDG_CACHE_HOME="$PWD" ${nl.command} run --upload '${directory}' -- cat ${edited} >read
      cmp read '${directory}/${edited}'`,
    );
  await timeScript(`sync -f '${directory}'`);
  const early = rounds.length % 2 === 0 ? await upload(sides.released) : null;
  const current = await upload(sides.current);
  const released = early ?? (await upload(sides.released));
  const rsync = await measure(null, `rsync -a '${directory}/' '${directory}.copy'`);
  rounds.push({ current, released, rsync });
  console.error(`  ${name}: ${current.cpuMillis} ms of CPU, was ${released.cpuMillis}`);
}

/** The CPU time is that of the script, the agents, the task hosts and the tasks, until all are idle. */
async function measure(nl: Nl | null, script: string): Promise<Cost> {
  const pids = nl?.cluster.nodes.flatMap(({ agent, host }) => [agent, host]) ?? [];
  const usedMillis = (): number =>
    pids.reduce(
      (sum, pid) => sum + processCpuMillis(pid) + childrenCpuMillis(pid),
      childrenCpuMillis(process.pid),
    );
  const [bytesBefore, millisBefore] = [storedBytesOf(nl), usedMillis()];
  const millis = await timeScript(script);
  await untilIdle(pids);
  return {
    millis,
    cpuMillis: usedMillis() - millisBefore,
    storedBytes: storedBytesOf(nl) - bytesBefore,
  };
}

/** Of the uploads on all nodes, including cached copies. */
function storedBytesOf(nl: Nl | null): number {
  if (nl === null) return 0;
  const { root, nodes } = nl.cluster;
  return nodes
    .map(({ id }) => join(root, id, UPLOADS_DIRECTORY))
    .filter((path) => statSync(path, { throwIfNoEntry: false }))
    .flatMap((path) => readdirSync(path).map((name) => Bun.file(join(path, name)).size))
    .reduce((sum, bytes) => sum + bytes, 0);
}

const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(2);

function costTable(rows: readonly Row[]): string {
  const titles = { released: "release", current: "now", rsync: "rsync -a" };
  const lines = rows.flatMap(({ name, rounds }) =>
    (["released", "current", "rsync"] as const).map((side) => {
      const middle = (field: keyof Cost): number => median(rounds.map((one) => one[side][field]));
      const stored = side === "rsync" ? "" : megabytes(middle("storedBytes"));
      return [name, titles[side], rate(middle("cpuMillis")), rate(middle("millis")), stored];
    }),
  );
  return table([["", "", "CPU, ms", "elapsed, ms", "stored, MB"], ...lines]);
}

function targetsOf({ name, isEdit, rounds }: Row): readonly TargetResult[] {
  const compare = (field: keyof Cost) =>
    verdictOf(rounds.map(({ current, released }) => current[field] / released[field]));
  const atMost = (what: string, value: number, most: number): TargetResult => ({
    name: `${name}: ${what}`,
    value: ratio(value),
    target: `≤ ${ratio(most)}${isEdit ? "" : " (noise)"}`,
    holds: value <= most,
  });
  const [cpu, elapsed] = [compare("cpuMillis"), compare("millis")];
  if (!isEdit)
    return [
      atMost("CPU ratio", cpu.ratio, cpu.noise),
      atMost("time ratio", elapsed.ratio, elapsed.noise),
    ];
  const storedBytes = Math.max(...rounds.map(({ current }) => current.storedBytes));
  return [
    atMost("CPU ratio", cpu.ratio, CPU_RATIO_MAX),
    {
      name: `${name}: most stored`,
      value: `${megabytes(storedBytes)} MB`,
      target: `≤ ${megabytes(STORED_BYTES_MAX)} MB`,
      holds: storedBytes <= STORED_BYTES_MAX,
    },
  ];
}
