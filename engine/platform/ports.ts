import type { Clock } from "./clock.ts";
import type { Logger } from "./logger.ts";
import type { Random } from "./random.ts";
import type { Timers } from "./timers.ts";

/** Time and chance, which the simulator replaces. */
export type Platform = { readonly clock: Clock; readonly timers: Timers; readonly random: Random };

export type Ports = Platform & { readonly logger: Logger };
