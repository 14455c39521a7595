import { type AddressInfo, connect, createServer } from "node:net";
import { processCpuMillis } from "./lab/cpu-meter.ts";
import type { Lab } from "./lab/lab.ts";
import { median, rate, ratio, table } from "./lab/statistics.ts";
import { type Nl, startCluster, type TimedRow, timeScript } from "./lab/timed-row.ts";
import { type BenchOptions, isSelected } from "./options.ts";

/** Shell scripts that move a random file. They run in a new directory, and `nl` is the CLI. */
type DataCase = {
  readonly name: string;
  /** Not timed. */
  readonly prepare: string;
  readonly nl: string;
  readonly plain: string;
  /** Fails if nl's result is wrong. Not timed. */
  readonly check: string;
};

type Sample = { readonly millis: number; readonly cpuMillis: number; readonly plainMillis: number };

const MEGABYTES = Number(process.env["NL_BENCH_MEGABYTES"] ?? 400);
const RELEASE_MEGABYTES = 100;

export const RANDOM = 'head -c "$BYTES" /dev/urandom';
const DIRECTORY = `mkdir in; ${RANDOM} >in/file; echo 1 >in/small`;
const UPLOAD = "run --upload in -- cat small >read";
const PLAIN_UPLOAD = "tar -cf tar -C in .; sha256sum tar; mkdir out; tar -xf tar -C out; sync tar";
const CHANGED = `${DIRECTORY}; nl ${UPLOAD}; echo 2 >in/small`;
/** `nl cp` reads from the task host until the artifact is sealed, which a dependent job awaits. */
const ARTIFACT = `nl submit -q --require node=n1 --artifact file \\
    -- sh -c "head -c $BYTES /dev/urandom >file; cksum <file" >job
  nl run --require node=n1 --after "$(cat job)" -- true`;

const CASES: readonly DataCase[] = [
  {
    name: "upload",
    prepare: DIRECTORY,
    nl: `nl ${UPLOAD}`,
    plain: PLAIN_UPLOAD,
    check: "cmp read in/small",
  },
  {
    name: "upload, one byte changed",
    prepare: CHANGED,
    nl: `nl ${UPLOAD}`,
    plain: PLAIN_UPLOAD,
    check: "cmp read in/small",
  },
  stepCase("step to step, one node", "n1"),
  stepCase("step to step, two nodes", "n2"),
  copyCase("nl cp from the holder", "$FIRST"),
  copyCase("nl cp through another server", "$SECOND"),
];

export const DATA_ROWS: readonly TimedRow[] = CASES.map((one) => ({
  name: `${one.name}, ${RELEASE_MEGABYTES} MB`,
  time: async (nl) => (await measure(nl, { ...one, plain: ":" }, RELEASE_MEGABYTES)).millis,
}));

/** Large data through three nodes, next to the tools that do the same on one machine. */
export async function benchData(lab: Lab, options: BenchOptions): Promise<void> {
  const nl = await startCluster(lab, { name: "data", binary: options.binary, driver: "process" });
  const rows = [[`${MEGABYTES} MB`, "nl, ms", "plain, ms", "time ratio", "CPU of nodes, ms"]];
  for (const one of CASES.filter(({ name }) => isSelected(options, name))) {
    const samples: Sample[] = [];
    while (samples.length < options.rounds) samples.push(await measure(nl, one, MEGABYTES));
    const middle = (value: (sample: Sample) => number): number => median(samples.map(value));
    rows.push([
      one.name,
      rate(middle(({ millis }) => millis)),
      rate(middle(({ plainMillis }) => plainMillis)),
      ratio(middle(({ millis, plainMillis }) => millis / plainMillis)),
      rate(middle(({ cpuMillis }) => cpuMillis)),
    ]);
  }
  console.log(table(rows));
  if (!isSelected(options, "bytes sent")) return;
  console.log(`\nbytes sent after one byte changed: ${rate(await changedUploadBytes(nl))}`);
}

function stepCase(name: string, readingNode: string): DataCase {
  return {
    name,
    prepare: ":",
    nl: `job=$(nl submit -q --require node=n1 --name first --artifact file \\
        -- sh -c "head -c $BYTES /dev/urandom >file")
      nl run --require node=${readingNode} --after "$job" -- sh -c 'cat first/file | wc -c' >read`,
    plain: `${RANDOM} >file; sync file; cp file copy; cat copy | wc -c`,
    check: 'test "$(cat read)" = "$BYTES"',
  };
}

function copyCase(name: string, address: string): DataCase {
  return {
    name,
    prepare: ARTIFACT,
    nl: `nl --addr ${address} cp "$(cat job):file" received`,
    plain: "cp received copy",
    check: 'test "$(cksum <received)" = "$(nl logs "$(cat job)")"',
  };
}

async function measure(nl: Nl, one: DataCase, megabytes: number): Promise<Sample> {
  const pids = nl.cluster.nodes.flatMap(({ agent, host }) => [agent, host]);
  const usedMillis = (): number => pids.reduce((sum, pid) => sum + processCpuMillis(pid), 0);
  const shell = await newShell(nl, megabytes);
  // Neither side pays for writing back the files of the other.
  await shell(`${one.prepare}; sync -f .`);
  const before = usedMillis();
  const millis = await shell(one.nl);
  const cpuMillis = usedMillis() - before;
  await shell(`${one.check}; sync -f .`);
  return { millis, cpuMillis, plainMillis: await shell(one.plain) };
}

/** Empties the scratch directory, and returns a function that times scripts in it. */
export async function newShell({ cluster, command, directory }: Nl, megabytes: number) {
  const [first, second] = cluster.addresses;
  const work = `'${directory}/data'`;
  await timeScript(`rm -rf ${work} && mkdir ${work}`);
  const setup = `set -e; cd ${work}; nl() { ${command} "$@"; }; export XDG_CACHE_HOME="$PWD/cache"
    BYTES=${megabytes * 1e6} FIRST=${first} SECOND=${second}`;
  // The last line is no number, which `timeScript` would take for the time.
  return (script: string): Promise<number> => timeScript(`${setup}\n${script}\necho done >&2`);
}

/** What the client sends, TLS included. Not timed, because a proxy counts it. */
async function changedUploadBytes(nl: Nl): Promise<number> {
  const port = Number(nl.cluster.addresses[0]?.split(":")[1]);
  let sentBytes = 0;
  const proxy = createServer((client) => {
    const server = connect(port, "127.0.0.1");
    client.on("data", (data) => {
      sentBytes += data.length;
    });
    client.on("error", () => server.destroy()).pipe(server);
    server.on("error", () => client.destroy()).pipe(client);
  });
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  const upload = `nl --addr 127.0.0.1:${(proxy.address() as AddressInfo).port} ${UPLOAD}`;
  const shell = await newShell(nl, MEGABYTES);
  await shell(`${DIRECTORY}; ${upload}; echo 2 >in/small`);
  sentBytes = 0;
  await shell(`${upload}; cmp read in/small`);
  proxy.close();
  return sentBytes;
}
