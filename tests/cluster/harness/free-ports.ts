import { firstTaken } from "../../../cmd/data-root/ports.ts";

const PORTS_FROM = 10_000;
const PORTS_SPAN = 20_000;
/** Ten each for gRPC, HTTPS and loopback HTTP, including those of nodes that join or move. */
const PORTS_NEEDED = 30;
/** The maximum number of test files that run concurrently. */
const LANES_MAX = 5;

/** Ports are not reserved until the nodes run, so concurrent files use disjoint ranges. */
const STEP = LANES_MAX * PORTS_NEEDED;
const LANE_FROM =
  PORTS_FROM + (Number(process.env["BUN_TEST_WORKER_ID"] ?? 0) % LANES_MAX) * PORTS_NEEDED;
const RANGES = Math.floor(PORTS_SPAN / STEP);

/** The first is random, because another run of the tests may use the same lane. */
let nextRange = Math.floor(Math.random() * RANGES);

/** The first port of a range. The ports of a stopped cluster look free, so the ranges take turns. */
export async function freePorts(): Promise<number> {
  for (let tried = 0; tried < RANGES; tried++) {
    const first = LANE_FROM + (nextRange++ % RANGES) * STEP;
    if ((await firstTaken(first, PORTS_NEEDED)) === null) return first;
  }
  throw new Error("no free ports for a cluster");
}
