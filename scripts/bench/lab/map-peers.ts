import { DEFAULT_IMAGE } from "../../../engine/model/job-spec.ts";
import { run } from "./up-cluster.ts";

/** What each job does. Rates are compared between cases with the same workload. */
export type Workload = "silent" | "output";

/** Another way to run many short commands. */
export type Peer = {
  readonly name: string;
  readonly workload: Workload;
  /** A shell command that fails if the peer is not installed. */
  readonly probe: string;
  /** A shell command. If it prints a number, that is its run time in milliseconds. */
  readonly script: (jobs: number, slots: number) => string;
};

export const PROGRAMS: Readonly<Record<Workload, string>> = {
  silent: "/bin/true",
  output: "/bin/echo",
};

const PYTHON = process.env["NL_BENCH_PYTHON"] ?? "python3";

const BUBBLEWRAP =
  "bwrap --unshare-all --die-with-parent --ro-bind /usr /usr --symlink usr/lib /lib " +
  "--symlink usr/lib64 /lib64 --proc /proc --dev /dev --tmpfs /tmp";

/**
 * Reports its own time, which excludes the start of Python and of the server. Each output is a
 * file, as by default, and is read back.
 */
const HYPERQUEUE = `
import pathlib, sys, tempfile, time
from hyperqueue import Job, LocalCluster
from hyperqueue.cluster import WorkerConfig
jobs, slots, program, workload, order = sys.argv[1:]
with tempfile.TemporaryDirectory() as directory:
    with LocalCluster(directory, WorkerConfig(cores=int(slots))) as cluster:
        client = cluster.client()
        for count in (20, int(jobs)):
            start = time.monotonic()
            job = Job()
            paths = [f"{directory}/{item}.out" for item in range(count)]
            deps = []
            for item, path in enumerate(paths):
                stdout = path if workload == "output" else None
                task = job.program([program, str(item)], stdout=stdout, stderr=None, deps=deps)
                deps = [task] if order == "chain" else []
            client.wait_for_jobs([client.submit(job)])
            if workload == "output":
                for item, path in enumerate(paths):
                    assert pathlib.Path(path).read_text() == f"{item}\\n"
        print((time.monotonic() - start) * 1000)
`;

export const gnuParallel = (workload: Workload): Peer => ({
  name: `GNU parallel, ${workload}`,
  workload,
  probe: "parallel --version | grep -q GNU",
  script: (jobs, slots) =>
    `seq ${jobs} | parallel --will-cite -j ${slots} ${PROGRAMS[workload]} >/dev/null`,
});

export const hyperQueue = (workload: Workload, order: "any" | "chain" = "any"): Peer => ({
  name: `HyperQueue, ${order === "chain" ? "a chain" : workload}`,
  workload,
  probe: `${PYTHON} -c 'import hyperqueue'`,
  script: (jobs, slots) =>
    `${PYTHON} -c '${HYPERQUEUE}' ${jobs} ${slots} ${PROGRAMS[workload]} ${workload} ${order} 2>/dev/null`,
});

export const BARE_BUBBLEWRAP: Peer = {
  name: "bubblewrap by xargs",
  workload: "silent",
  probe: `${BUBBLEWRAP} /usr/bin/true`,
  script: (jobs, slots) => `seq ${jobs} | xargs -n 1 -P ${slots} ${BUBBLEWRAP} /usr/bin/true`,
};

export const BARE_DOCKER: Peer = {
  name: "Docker by xargs",
  workload: "output",
  probe: `docker image inspect ${DEFAULT_IMAGE}`,
  script: (jobs, slots) =>
    `seq ${jobs} | xargs -n 1 -P ${slots} docker run --rm ${DEFAULT_IMAGE} echo >/dev/null`,
};

export async function isInstalled(probe: string): Promise<boolean> {
  return (await run(["sh", "-c", probe])).exitCode === 0;
}
