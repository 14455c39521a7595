import { expect } from "bun:test";
import { readAllOutput } from "../read-all-output.ts";
import { until } from "../until.ts";
import { ARTIFACT, type OldCluster, WITH_ARTIFACT } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

/** Data over 64 MiB has rules of its own for copies and disk space. */
const BYTES = 65 * 1024 * 1024;
const TRANSFER_MILLIS = 180_000;

/** A large artifact that a worker node made, and of which a server has the second copy. */
export class OldLargeArtifact {
  readonly #cluster: OldCluster;
  readonly #jobId: string;
  /** As the job computed it. */
  readonly #sha256: string;

  private constructor(cluster: OldCluster, jobId: string, sha256: string) {
    this.#cluster = cluster;
    this.#jobId = jobId;
    this.#sha256 = sha256;
  }

  static async create(cluster: OldCluster): Promise<OldLargeArtifact> {
    const script = `head -c ${BYTES} /dev/urandom | tee ${ARTIFACT} | sha256sum`;
    const jobId = await cluster.submit(script, {
      ...cluster.onNode("w1"),
      ...WITH_ARTIFACT,
      resources: { cpu: 1 },
    });
    expect(await cluster.wait(jobId)).toMatchObject({ state: "completed" });
    const { stdout } = await readAllOutput(cluster.client, jobId);
    const artifact = new OldLargeArtifact(cluster, jobId, stdout.slice(0, 64));
    await artifact.#untilCopied();
    return artifact;
  }

  async expectUnchanged(serverId: string): Promise<void> {
    const { now } = this.#cluster;
    const client = now.client([now.addressOf(serverId)]);
    const request = { jobId: this.#jobId, attempt: 0, path: ARTIFACT, list: false };
    const hasher = new Bun.CryptoHasher("sha256");
    let bytes = 0;
    for await (const chunk of client.readArtifacts(request, AbortSignal.timeout(TRANSFER_MILLIS))) {
      if (!chunk.ok)
        throw new Error(`the large artifact, from ${serverId}: ${chunk.error.message}`);
      hasher.update(chunk.value.data);
      bytes += chunk.value.data.length;
    }
    client.close();
    expect({ bytes, sha256: hasher.digest("hex") }).toEqual({ bytes: BYTES, sha256: this.#sha256 });
  }

  /** A new job gets it as its input. */
  async expectToContinue(): Promise<void> {
    await this.#untilCopied();
    const flags = ["--after", this.#jobId, "--driver", "process", "--require", "node=n2"];
    const sum = await output(this.#cluster.now, [
      "run",
      ...flags,
      "--",
      "sh",
      "-c",
      "sha256sum */*",
    ]);
    expect(sum).toStartWith(`${this.#sha256} `);
  }

  async #untilCopied(): Promise<void> {
    const isCopied = async (): Promise<boolean> => {
      const found = await this.#cluster.client.getJob(this.#jobId);
      const locations = (found.ok && found.value.job?.data?.locations) || [];
      return locations.some(({ sizeBytes, holders }) => sizeBytes >= BYTES && holders.length > 1);
    };
    await until("the large artifact has two copies", isCopied, TRANSFER_MILLIS);
  }
}
