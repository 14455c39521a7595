import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { connect, GrpcClient } from "../../../../engine/client/grpc-client.ts";
import type { Lab } from "../lab.ts";
import type { LocalCluster } from "../local-cluster.ts";
import { addDependencies, extractRelease, RELEASE_1_6 } from "../old-build.ts";

export type Connect = typeof connect;

const REQUEST_MILLIS = 30_000;

/** The client of 1.6.0, which works with the servers of every release, unlike the present one. */
export async function releasedConnect(lab: Lab): Promise<Connect> {
  const directory = lab.path("released-client");
  mkdirSync(directory);
  await extractRelease(RELEASE_1_6, directory, ["engine", "proto", "package.json", "bun.lock"]);
  await addDependencies(directory);
  return (await import(join(directory, "engine/client/grpc-client.ts"))).connect;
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
