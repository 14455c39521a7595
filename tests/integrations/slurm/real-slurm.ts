import { join } from "node:path";
import type { Lab } from "../../cluster/harness/lab.ts";
import { ENVIRONMENTS } from "../../support/requirements.ts";

export type RealSlurm = {
  /** A command that runs its arguments where Slurm is installed. */
  readonly enter: readonly string[];
  readonly stop: () => Promise<void>;
};

/** Slurm's node claims these whatever the machine has. `helpers.sh` knows the memory. */
export const NODE_CPUS = 64;
const NODE_MEBIBYTES = 65_536;

/** Starts Slurm in namespaces of its own, so that the machine has neither its files nor its ports. */
export async function startSlurm(lab: Lab): Promise<RealSlurm> {
  const unshare = ["unshare", "--mount", "--net", "--uts", "--pid", "--mount-proc", "--kill-child"];
  const script = [
    join(import.meta.dir, "start-slurm.sh"),
    ENVIRONMENTS.unpacked,
    lab.path("slurm"),
  ];
  const child = Bun.spawn([...unshare, ...script, `${NODE_CPUS}`, `${NODE_MEBIBYTES}`], {
    env: { ...lab.env, PATH: "/usr/sbin:/usr/bin:/sbin:/bin" },
    stdin: "pipe",
    stderr: "pipe",
  });
  const { done } = await child.stdout.getReader().read();
  if (done) throw new Error(`Slurm did not start: ${await child.stderr.text()}`);
  const namespaces = `/proc/${child.pid}/ns`;
  return {
    enter: [
      ...["nsenter", `--mount=${namespaces}/mnt`, `--net=${namespaces}/net`],
      ...[`--uts=${namespaces}/uts`, `--pid=${namespaces}/pid_for_children`],
    ],
    async stop() {
      await child.stdin.end();
      await child.exited;
    },
  };
}
