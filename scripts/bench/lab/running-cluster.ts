import type { Result } from "../../../engine/lib/result.ts";
import type { Lab, Started } from "./lab.ts";
import type { Target } from "./raw-client.ts";

/** A running three-node cluster of either system. */
export type RunningCluster = {
  /** The leader, which the clients of both systems would find by themselves. */
  readonly target: Target;
  readonly targets: readonly Target[];
  readonly processes: readonly Started[];
  readonly leader: Started;
};

type Limit = { readonly processes: readonly Started[]; readonly millis: number };

const POLL_MILLIS = 25;

/** Polls until there is a result; throws if a process exits or the time limit passes. */
export async function pollUntil<T>(
  lab: Lab,
  limit: Limit,
  probe: () => Promise<T | null>,
): Promise<T> {
  const deadline = performance.now() + limit.millis;
  for (;;) {
    const answer = await probe();
    if (answer !== null) return answer;
    await checkAlive(lab, limit.processes);
    if (performance.now() > deadline) throw new Error(tooSlow(lab, limit));
    await Bun.sleep(POLL_MILLIS);
  }
}

async function checkAlive(lab: Lab, processes: readonly Started[]): Promise<void> {
  for (const started of processes) {
    if (await lab.isAlive(started)) continue;
    throw new Error(`${started.name} exited:\n${lab.tailOf(started.name)}`);
  }
}

function tooSlow(lab: Lab, { processes, millis }: Limit): string {
  const [first] = processes;
  const words = first === undefined ? "" : `\n${lab.tailOf(first.name)}`;
  return `not up within ${millis / 1000} s${words}`;
}

/** Unwraps a result that can only fail on a broken machine. */
export function need<T>(result: Result<T, unknown>): T {
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
