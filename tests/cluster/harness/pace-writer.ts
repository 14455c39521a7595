import { runsTier } from "../../support/tier.ts";

const PAUSE_MILLIS = 80;

/** Without this pause, a client that writes in the background takes all CPU time that is left. */
export async function paceWriter(): Promise<void> {
  if (!runsTier("release")) await Bun.sleep(PAUSE_MILLIS);
}
