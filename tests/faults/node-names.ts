export const SERVERS: readonly string[] = ["n1", "n2", "n3"];
export const WORKERS: readonly string[] = ["w1", "w2"];
export const NODES: readonly string[] = [...SERVERS, ...WORKERS];

/** The worker behind NAT, to which no connection can be opened. */
export const FIREWALLED = "w2";
