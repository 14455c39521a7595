import { readFileSync } from "node:fs";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { connect, type GrpcClient } from "../../engine/client/grpc-client.ts";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { until } from "../cluster/harness/until.ts";
import { processDriver } from "../support/requirements.ts";

/** One real node for all histories, with its owner, a viewer and a receiver of webhooks. */
export type SharedNode = Awaited<ReturnType<typeof startSharedNode>>;

const SETTINGS = { NL_NOTIFY_HOST: "127.0.0.1", NL_ARTIFACT_LIMIT: "1Mi" };

export async function startSharedNode() {
  const lab = new Lab();
  const cluster = await LocalCluster.allocate(lab, "dev");
  const messages = new Map<string, string[]>();
  const messagesOf = (name: string): string[] => messages.getOrInsert(name, []);
  const receiver = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      messagesOf(new URL(request.url).pathname.slice(1)).push(await request.text());
      return new Response();
    },
  });
  const nl = async (...words: readonly string[]): Promise<void> => {
    const { code, stderr } = await cluster.nl(words, { env: SETTINGS });
    if (code !== 0) throw new Error(`nl ${words.join(" ")} exited with ${code}: ${stderr}`);
  };
  await nl("up", "--nodes", "1", "--driver", processDriver(), "--port-base", `${cluster.portBase}`);
  await nl("certs", "issue", "--user", "vic", "--role", "viewer", "--out", "vic");
  const read = (name: string): string => readFileSync(lab.path("vic", name), "utf8");
  const viewer: GrpcClient = connect({
    addresses: cluster.addresses,
    requestTimeoutMillis: 30_000,
    credentials: { ca: read("ca.pem"), cert: read("client.pem"), key: read("client-key.pem") },
  });
  const owner = cluster.client();
  for (const client of [owner, viewer])
    await until("a client has connected", async () => (await client.getStatus()).ok);
  return {
    lab,
    nl,
    owner,
    viewer,
    featureLevel: value(await owner.getStatus()).featureLevel,
    /** The bodies of the webhooks that were sent to `receiverOf(name)`. */
    messagesOf,
    receiverOf: (name: string): string => `${receiver.url}${name}`,
    async close(): Promise<void> {
      viewer.close();
      cluster.closeClients();
      await Promise.all([receiver.stop(true), lab.close()]);
    },
  };
}
