import { readdirSync } from "node:fs";
import { join } from "node:path";
import { hostKeyOf } from "../../engine/task-host/server/host-key.ts";
import { until } from "../cluster/harness/until.ts";
import { RECOVERY_MILLIS, type TestCluster } from "./test-cluster.ts";
import { untilNone } from "./workload.ts";

const PAUSE_MILLIS = 1_000;
const RUN = ["run", "--driver", "docker", "--image", "alpine:latest", "--cpu", "250m"];
const TIMED_OUT = 124;

/** The ways in which a container ends, each with the exit code of `nl run`. */
const JOBS: readonly { readonly words: readonly string[]; readonly code: number }[] = [
  { words: ["--", "echo", "hello"], code: 0 },
  { words: ["--", "sh", "-c", "exit 3"], code: 3 },
  { words: ["-i", "--", "cat"], code: 0 },
  { words: ["--timeout", "1s", "--", "sleep", "60"], code: TIMED_OUT },
];

/**
 * Runs containers one at a time until `signal` aborts, and then waits until all are removed. They
 * stay out of the history, because the daemon cannot mount what is in this mount namespace.
 */
export async function runDockerJobs(cluster: TestCluster, signal: AbortSignal): Promise<void> {
  await cancelOnceListed(cluster);
  let count = 0;
  while (!signal.aborted) {
    for (const { words, code } of JOBS) {
      const ran = await cluster.nl([...RUN, ...words]);
      if (ran.code !== code) {
        throw new Error(`nl run ${words.join(" ")} exited with ${ran.code}: ${ran.stderr}`);
      }
      count += 1;
      await Bun.sleep(PAUSE_MILLIS);
    }
  }
  console.log(`  ${count} Docker jobs ran`);
  await untilNone("every container is removed", () => containersOf(cluster));
}

/** An empty list at the end proves nothing unless a container has been in it. */
async function cancelOnceListed(cluster: TestCluster): Promise<void> {
  const { stdout } = await cluster.nl([...RUN, "--detach", "--", "sleep", "600"]);
  const isListed = async (): Promise<boolean> => (await containersOf(cluster)).length > 0;
  await until("a container is listed", isListed, RECOVERY_MILLIS);
  await cluster.nl(["cancel", stdout.trim()]);
}

/** The names of the containers, running or not, that the task hosts of the cluster created. */
async function containersOf({ nodes }: TestCluster): Promise<readonly string[]> {
  const hostKeys = nodes.flatMap(({ directory }) =>
    readdirSync(directory)
      .filter((name) => name.startsWith("tasks"))
      .map((name) => hostKeyOf(join(directory, name))),
  );
  const listed = await Bun.$`docker ps --all --format ${'{{.Label "nl.host"}} {{.Names}}'}`.text();
  return listed.split("\n").filter((line) => hostKeys.some((key) => line.startsWith(`${key} `)));
}
