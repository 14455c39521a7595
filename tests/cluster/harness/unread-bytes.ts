import { readFileSync } from "node:fs";

/** Bytes that have reached this loopback port but were not yet read by its process (Linux). */
export function unreadBytes(port: number): number {
  const local = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  const connections = readFileSync("/proc/net/tcp", "latin1").trimEnd().split("\n").slice(1);
  return connections
    .map((line) => line.trim().split(/\s+/))
    .filter(([, address = ""]) => address.endsWith(local))
    .reduce(
      (sum, [, , , , queues = ""]) => sum + Number.parseInt(queues.split(":")[1] ?? "0", 16),
      0,
    );
}
