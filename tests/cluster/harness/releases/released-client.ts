import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { connect, GrpcClient } from "../../../../engine/client/grpc-client.ts";
import { TOOL_CACHE } from "../../../support/requirements.ts";
import type { LocalCluster } from "../local-cluster.ts";
import { addDependencies, extractRelease, RELEASE_1_6 } from "../old-build.ts";

export type Connect = typeof connect;

const REQUEST_MILLIS = 30_000;

let loading: Promise<Connect> | undefined;

/**
 * The client of 1.6.0, which works with the servers of every release, unlike the present one.
 *
 * A process loads it only once. Each copy sends HTTP/2 settings on every connection that reads
 * files, and the eleventh unacknowledged frame closes that connection.
 */
export const releasedConnect = (): Promise<Connect> => (loading ??= loadClient());

async function loadClient(): Promise<Connect> {
  const directory = join(TOOL_CACHE, "releases", `${RELEASE_1_6.commit}-client`);
  if (!existsSync(directory)) await installClient(directory);
  return (await import(join(directory, "engine/client/grpc-client.ts"))).connect;
}

/** Test files that run concurrently may each install it; none may read a partial copy. */
async function installClient(directory: string): Promise<void> {
  const partial = `${directory}.${crypto.randomUUID()}.partial`;
  mkdirSync(partial, { recursive: true });
  try {
    await extractRelease(RELEASE_1_6, partial, ["engine", "proto", "package.json", "bun.lock"]);
    await addDependencies(partial);
    renameSync(partial, directory);
  } catch (error) {
    if (!existsSync(directory)) throw error;
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
}

export function connectAsAdmin(
  connectWith: Connect,
  cluster: LocalCluster,
  addresses = cluster.addresses,
): GrpcClient {
  const read = (name: string) => readFileSync(join(cluster.clientDirectory, name), "utf8");
  const credentials = { ca: read("ca.pem"), cert: read("client.pem"), key: read("client-key.pem") };
  return connectWith({ addresses, credentials, requestTimeoutMillis: REQUEST_MILLIS });
}
