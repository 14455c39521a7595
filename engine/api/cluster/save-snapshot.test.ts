import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { SavedPiece } from "../../../proto/gen/nl/v1/cluster.ts";
import { SecretsService, SetSecretRequest } from "../../../proto/gen/nl/v1/secrets.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { type JobId, mintJobId } from "../../model/ids.ts";
import { decodeState } from "../../state/snapshot/state-loader.ts";
import { LiveCluster, specOf, value } from "../testing/live-cluster.ts";

/** `Cluster.SaveSnapshot` over gRPC, on three nodes. */

let cluster: LiveCluster;

beforeAll(async () => {
  cluster = await LiveCluster.start(3);
  await cluster.leader();
});
afterAll(() => cluster.stop());

describe("saving a snapshot", () => {
  test("holds every job that was acked before the call, through any node", async () => {
    const client = await cluster.client();
    const jobIds: JobId[] = [];
    for (const address of cluster.addresses) {
      const jobId = mintJobId((n) => Math.floor(Math.random() * n));
      value(await client.submitJob({ jobId, spec: specOf("true") }));
      jobIds.push(jobId);

      const saved = await save(await cluster.client({ addresses: [address] }));

      const state = value(decodeState(saved.bytes));
      expect(jobIds.every((id) => state.jobs.has(id))).toBe(true);
      expect(saved.head?.index).toBe(state.appliedIndex);
      expect(saved.head?.sha256).toBe(sha256(saved.bytes));
    }
  });

  test("continues while jobs are submitted", async () => {
    const client = await cluster.client();
    const writing = Array.from({ length: 50 }, () =>
      client.submitJob({
        jobId: mintJobId((n) => Math.floor(Math.random() * n)),
        spec: specOf("true"),
      }),
    );

    const { bytes, head } = await save(client);

    expect(Number(value(decodeState(bytes)).appliedIndex)).toBe(head?.index ?? 0);
    expect((await Promise.all(writing)).every(({ ok }) => ok)).toBe(true);
  });

  test("requires the admin role", async () => {
    const client = await cluster.client({ role: "operator" });

    expect(await save(client)).toMatchObject({ error: { code: "forbidden" } });
  });

  test("can be aborted by its reader and requested again", async () => {
    const client = await cluster.client();
    for await (const chunk of client.saveSnapshot(new AbortController().signal)) {
      expect(chunk.ok).toBe(true);
      break;
    }

    expect((await save(client)).error).toBeNull();
  });

  test("of a cluster with secrets is rejected, unless the caller does without them", async () => {
    const client = await cluster.client();
    value(
      await client.call(
        SecretsService.setSecret,
        SetSecretRequest.fromPartial({ name: "key", value: Buffer.from("x") }),
      ),
    );

    expect((await save(client)).error?.hint).toContain("--no-secrets");
    expect((await save(client, { noSecrets: true })).error).toBeNull();
  });
});

async function save(client: GrpcClient, options = {}) {
  const chunks: Uint8Array[] = [];
  const found: { head: Extract<SavedPiece["kind"], { $case: "snapshot" }>["value"] | null } = {
    head: null,
  };
  let error: NlError | null = null;
  const reading: AsyncIterable<Result<SavedPiece, NlError>> = client.saveSnapshot(
    new AbortController().signal,
    options,
  );
  for await (const chunk of reading) {
    if (!chunk.ok) error = chunk.error;
    else if (chunk.value.kind?.$case === "data") chunks.push(chunk.value.kind.value);
    else if (chunk.value.kind?.$case === "snapshot") found.head = chunk.value.kind.value;
  }
  return { head: found.head, bytes: Buffer.concat(chunks), error };
}

const sha256 = (bytes: Uint8Array): string =>
  new Bun.CryptoHasher("sha256").update(bytes).digest("hex");
