import { nlFailure } from "../nl-failure.ts";

/** A node needs what only Linux has: /proc, namespaces, cgroups. */
export function requireLinux(): void {
  if (process.platform === "linux") return;
  throw nlFailure(
    "refused",
    "nl nodes run only on Linux",
    "start nodes in containers, from a clone: scripts/bun run build --linux && docker compose up " +
      "-d --build; or connect to a remote cluster with --addr, --ca-cert, --cert and --key (nl help environment)",
  );
}
