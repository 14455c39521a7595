/**
 * Preloaded into nl: shortens leases and the related timeouts to about a third. Renewals come late
 * on a busy machine, so the lease is as long as the other timeouts allow.
 */
const SHORTER: readonly (readonly [string, string])[] = [
  ["workerHeartbeatMillis: 2_000", "workerHeartbeatMillis: 700"],
  ["suspectMillis: 10_000", "suspectMillis: 3_500"],
  ["lostMillis: 30_000", "lostMillis: 10_500"],
  ["leaseMillis: 15_000", "leaseMillis: 7_500"],
  ["leaseKillMillis: 25_000", "leaseKillMillis: 8_500"],
];

Bun.plugin({
  name: "short leases",
  setup(build) {
    build.onLoad({ filter: /\/default-node-config\.ts$/ }, async ({ path }) => {
      let contents = await Bun.file(path).text();
      for (const [usual, short] of SHORTER) {
        if (!contents.includes(usual)) throw new Error(`${path} has no ${usual}`);
        contents = contents.replace(usual, short);
      }
      return { contents, loader: "ts" };
    });
  },
});
