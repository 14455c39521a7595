import { rm } from "node:fs/promises";
import { NodesService } from "../../proto/gen/nl/v1/nodes.ts";
import { newShell, RANDOM } from "./data.ts";
import { awaitHolders } from "./lab/await-holders.ts";
import { DELAYED_HOST, delayPort, requireDelayed } from "./lab/delay-port.ts";
import type { Lab } from "./lab/lab.ts";
import { need } from "./lab/running-cluster.ts";
import { startSshd } from "./lab/start-sshd.ts";
import { median, rate, ratio, table } from "./lab/statistics.ts";
import { requireTargets, type TargetResult, targetTable } from "./lab/targets.ts";
import { type Nl, startCluster } from "./lab/timed-row.ts";
import { connectClient } from "./lab/up-cluster.ts";
import { type BenchOptions, isSelected } from "./options.ts";

/** Milliseconds by row. */
type Times = Readonly<Record<string, number>>;
type Round = { readonly nl: Nl; readonly scp: string; readonly rounds: number };

const MEGABYTES = Number(process.env["NL_BENCH_MEGABYTES"] ?? 400);
const DELAYED_MEGABYTES = MEGABYTES / 2;
/** Version 1.1.0 uploads about 1 MB/s on that link. */
const DELAYED_UPLOAD_MEGABYTES = MEGABYTES / 20;
const ROUND_TRIP_MILLIS = 50;

const MAP = `map of 24 items, ${MEGABYTES} MB`;
const UPLOAD = `upload with two copies, ${MEGABYTES} MB`;
const COPY = `nl cp, ${MEGABYTES} MB`;
const RELAYED = `nl cp through another server, ${MEGABYTES} MB`;
const SCP = `scp, ${MEGABYTES} MB`;
const DELAYED_UPLOAD = `50 ms: upload with two copies, ${DELAYED_UPLOAD_MEGABYTES} MB`;
const DELAYED_COPY = `50 ms: nl cp, ${DELAYED_MEGABYTES} MB`;
const DELAYED_STEP = `50 ms: input from another node, ${DELAYED_MEGABYTES} MB`;
const DELAYED_REPLICA = `50 ms: copy between servers, ${DELAYED_MEGABYTES} MB`;
const DELAYED_SCP = `50 ms: scp, ${DELAYED_MEGABYTES} MB`;

const NEW_DIRECTORY = `rm -rf in cache; mkdir in; ${RANDOM} >in/file; sync -f .`;

/** Uploads and copies with this build, a baseline and scp, on loopback and over a long link. */
export async function benchTransfers(lab: Lab, options: BenchOptions): Promise<void> {
  if (options.baseline === null) throw new Error("name the build to compare with: --baseline PATH");
  const { port, scp } = await startSshd(lab);
  await delayPort(lab, port, ROUND_TRIP_MILLIS);
  const measure = async (build: string, binary: string | null): Promise<Times> => {
    const times = {};
    for (const [link, roundTripMillis, time] of LINKS.filter(([name]) =>
      isSelected(options, name),
    )) {
      console.error(`measuring the ${build}, ${link}`);
      const name = `${build}-${link}`;
      // An artifact stays on its node, so that both builds move the same bytes.
      const variables = ["NL_COPY_LIMIT=1Mi"];
      const nl = await startCluster(lab, {
        name,
        binary,
        driver: "process",
        roundTripMillis,
        variables,
      });
      Object.assign(times, await time({ nl, scp, rounds: options.rounds }));
      await nl.cluster.down();
      for (const path of [nl.cluster.root, nl.directory]) await rm(path, { recursive: true });
    }
    return times;
  };
  report(await measure("baseline", options.baseline), await measure("build", options.binary));
}

const LINKS = [
  ["direct", 0, timeDirect],
  ["delayed", ROUND_TRIP_MILLIS, timeDelayed],
] as const;

async function timeDirect({ nl, scp, rounds }: Round): Promise<Times> {
  const samples: Times[] = [];
  const shell = await withArtifact(nl, MEGABYTES);
  while (samples.length < rounds) {
    samples.push({
      [COPY]: await timeDownload(shell, 'nl --addr $FIRST cp "$(cat job):file"'),
      [RELAYED]: await timeDownload(shell, 'nl --addr $SECOND cp "$(cat job):file"'),
      [SCP]: await timeDownload(shell, `${scp} "127.0.0.1:$PWD/file"`),
      [UPLOAD]: await timeUpload(shell),
    });
  }
  await shell(NEW_DIRECTORY);
  const map = await shell(`nl map --upload in -- sh -c 'wc -c <file' {} ::: $(seq 24) >sizes`);
  await shell('test "$(grep -c "^$BYTES$" sizes)" = 24');
  const middle = (name: string) => [name, median(samples.flatMap((times) => times[name] ?? []))];
  return { [MAP]: map, ...Object.fromEntries([UPLOAD, COPY, RELAYED, SCP].map(middle)) };
}

async function timeDelayed({ nl, scp }: Round): Promise<Times> {
  const uploader = await newShell(nl, DELAYED_UPLOAD_MEGABYTES);
  const upload = await requireDelayed(2 * DELAYED_UPLOAD_MEGABYTES, () => timeUpload(uploader));
  const shell = await withArtifact(nl, DELAYED_MEGABYTES);
  const step = `nl run --require node=n2 --after "$(cat job)" -- sh -c 'cat */file | cksum'`;
  const download = (command: string): Promise<number> =>
    requireDelayed(DELAYED_MEGABYTES, () => timeDownload(shell, command));
  return {
    [DELAYED_UPLOAD]: upload,
    [DELAYED_COPY]: await download('nl --addr $FIRST cp "$(cat job):file"'),
    [DELAYED_STEP]: await requireDelayed(DELAYED_MEGABYTES, () => shell(`${step} | cmp - sum`)),
    [DELAYED_SCP]: await download(`${scp} "${DELAYED_HOST}:$PWD/file"`),
    [DELAYED_REPLICA]: await timeReplica(nl, shell),
  };
}

/** A drain makes either build copy an artifact. The earlier one is in the cache of n2. */
async function timeReplica(nl: Nl, shell: Shell): Promise<number> {
  await shell('nl rm "$(cat job)"');
  await withArtifact(nl, DELAYED_MEGABYTES);
  return requireDelayed(DELAYED_MEGABYTES, async () => {
    const client = connectClient(nl.cluster);
    const start = performance.now();
    need(
      await client.call(NodesService.drainNode, { nodeId: "n1", deadlineMillis: 0, message: "" }),
    );
    client.close();
    await awaitHolders(nl.cluster, await jobOf(nl), 2);
    return performance.now() - start;
  });
}

const jobOf = async ({ directory }: Nl): Promise<string> =>
  (await Bun.file(`${directory}/data/job`).text()).trim();

type Shell = Awaited<ReturnType<typeof newShell>>;

/** A shell with the id of a job of n1 in `job`, and the checksum of its artifact in `sum`. */
async function withArtifact(nl: Nl, megabytes: number): Promise<Shell> {
  const shell = await newShell(nl, megabytes);
  await shell(`nl submit -q --wait --require node=n1 --artifact file \\
      -- sh -c "head -c $BYTES /dev/urandom >file; cksum <file" >job
    nl logs "$(cat job)" >sum`);
  await awaitHolders(nl.cluster, await jobOf(nl), 1);
  return shell;
}

async function timeDownload(shell: Shell, command: string): Promise<number> {
  const millis = await shell(`${command} received`);
  await shell("cksum <received | cmp - sum; mv received file; sync -f .");
  return millis;
}

/** No node can run the job, so nothing is unpacked. nl warns unless both copies are synced. */
async function timeUpload(shell: Shell): Promise<number> {
  await shell(NEW_DIRECTORY);
  return shell(`nl --addr $FIRST submit --require node=none --upload in -- true 2>printed || { cat printed; exit 1; }
    if grep "only one node" printed; then exit 1; fi`);
}

function report(before: Times, after: Times): void {
  const rows = Object.entries(after).map(([name, millis]) => [
    name,
    rate(before[name] ?? 0),
    rate(millis),
  ]);
  console.log(table([["", "baseline, ms", "this build, ms"], ...rows]));
  const compare = (name: string, other: "baseline" | "scp", most: number): TargetResult[] => {
    const value = Number(after[name]) / Number(other === "scp" ? after[SCP] : before[name]);
    const result = {
      name,
      value: ratio(value),
      target: `≤ ${most} × ${other}`,
      holds: value <= most,
    };
    return name in after ? [result] : [];
  };
  const aims = [...compare(COPY, "scp", 1), ...compare(UPLOAD, "scp", 3)];
  if (aims.length > 0) console.log(`\nAims, which do not fail the run:\n${targetTable(aims)}`);
  const delayed = [DELAYED_UPLOAD, DELAYED_COPY, DELAYED_REPLICA, DELAYED_STEP].flatMap((name) =>
    compare(name, "baseline", 0.5),
  );
  requireTargets([...compare(MAP, "baseline", 0.6), ...delayed]);
}
