import { run } from "./up-cluster.ts";

/** Another way to run many short commands. */
export type Peer = {
  readonly name: string;
  /** A shell command that fails if the peer is not installed. */
  readonly probe: string;
  /** A shell command. If it prints a number, that is its run time in milliseconds. */
  readonly script: (jobs: number, slots: number) => string;
};

const PYTHON = process.env["NL_BENCH_PYTHON"] ?? "python3";

const BUBBLEWRAP =
  "bwrap --unshare-all --die-with-parent --ro-bind /usr /usr --symlink usr/lib /lib " +
  "--symlink usr/lib64 /lib64 --proc /proc --dev /dev --tmpfs /tmp";

/** Reports its own time, which excludes the start of Python and of the server. */
const HYPERQUEUE = `
import sys, tempfile, time
from hyperqueue import Job, LocalCluster
from hyperqueue.cluster import WorkerConfig
with tempfile.TemporaryDirectory() as directory:
    with LocalCluster(directory, WorkerConfig(cores=int(sys.argv[2]))) as cluster:
        client = cluster.client()
        for count in (20, int(sys.argv[1])):
            start = time.monotonic()
            job = Job()
            for _ in range(count):
                job.program(["/bin/true"], stdout=None, stderr=None)
            client.wait_for_jobs([client.submit(job)])
        print((time.monotonic() - start) * 1000)
`;

export const GNU_PARALLEL = "GNU parallel";

const PEERS: readonly Peer[] = [
  {
    name: GNU_PARALLEL,
    probe: "parallel --version | grep -q GNU",
    script: (jobs, slots) => `seq ${jobs} | parallel --will-cite -j ${slots} /bin/true`,
  },
  {
    name: "bubblewrap by xargs",
    probe: `${BUBBLEWRAP} /usr/bin/true`,
    script: (jobs, slots) => `seq ${jobs} | xargs -n 1 -P ${slots} ${BUBBLEWRAP} /usr/bin/true`,
  },
  {
    name: "HyperQueue",
    probe: `${PYTHON} -c 'import hyperqueue'`,
    script: (jobs, slots) => `${PYTHON} -c '${HYPERQUEUE}' ${jobs} ${slots} 2>/dev/null`,
  },
];

export async function installedPeers(): Promise<readonly Peer[]> {
  const installed: Peer[] = [];
  for (const peer of PEERS) {
    const { exitCode } = await run(["sh", "-c", peer.probe]);
    if (exitCode === 0) installed.push(peer);
    else console.log(`! ${peer.name} is not installed: skipped`);
  }
  return installed;
}
