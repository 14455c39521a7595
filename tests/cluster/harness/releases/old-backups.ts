import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { value } from "../../../../engine/api/testing/live-cluster.ts";
import type { GrpcClient } from "../../../../engine/client/grpc-client.ts";
import { LocalCluster } from "../local-cluster.ts";
import type { OldCluster } from "./old-cluster.ts";
import type { History } from "./old-history.ts";
import { output } from "./old-pipelines.ts";

const SECRETS_LEVEL = 3;
const SCHEDULES_LEVEL = 6;
const COMPLETE_BACKUPS_LEVEL = 6;
const NO_SECRETS_LEVEL = 15;

/** Saves each kind of backup that the release has. Returns the check that this version restores them. */
export async function saveBackups(
  cluster: OldCluster,
  history: History,
): Promise<() => Promise<void>> {
  const { old, lab, release } = cluster;
  const level = release.featureLevel;
  const caKey = level >= SECRETS_LEVEL ? ["--ca-key", join(old.root, "n1/certs/ca-key.pem")] : [];
  const backups = [
    { name: "snapshot", save: level >= NO_SECRETS_LEVEL ? ["--no-secrets"] : [], restore: caKey },
    ...(level >= COMPLETE_BACKUPS_LEVEL
      ? [{ name: "complete", ...(await keyFlags(cluster)) }]
      : []),
  ];
  const read = async (client: GrpcClient) => ({
    jobs: await readJobs(client, history.ids),
    cursors: level >= SCHEDULES_LEVEL ? await readCursors(client) : {},
  });
  const saved = await read(cluster.client);
  for (const { name, save } of backups) await output(old, ["snapshot", "save", name, ...save]);

  return async () => {
    for (const { name, restore } of backups) {
      const restored = await LocalCluster.allocate(lab, `restored-${name}`);
      const flags = ["--dir", restored.root, "--nodes", "1", "--port-base", `${restored.portBase}`];

      await output(restored, ["snapshot", "restore", name, ...flags, ...restore]);
      await output(restored, ["up", "--driver", "plain"]);

      expect(await read(restored.client()), name).toEqual(saved);
      for (const work of history.work) await work.expectRestored?.(restored);
      restored.closeClients();
      await output(restored, ["down"]);
    }
  };
}

/** A passphrase costs seconds of CPU time, so only the first release with one uses it. */
async function keyFlags({ lab, release }: OldCluster) {
  const [path, identity] = [lab.path("backup-key"), await generateX25519Identity()];
  writeFileSync(path, `${identity}\n`);
  return release.featureLevel === COMPLETE_BACKUPS_LEVEL
    ? { save: ["--passphrase-file", path], restore: ["--passphrase-file", path] }
    : { save: ["--recipient", await identityToRecipient(identity)], restore: ["--identity", path] };
}

const readJobs = (client: GrpcClient, ids: readonly string[]) =>
  Promise.all(
    ids.map(async (id) => {
      const { state, exitCode, finishedAt, spec } = value(await client.getJob(id)).job ?? {};
      return { state, exitCode, finishedAt, command: spec?.command };
    }),
  );

/** Of every schedule, by name; empty if it has none. */
async function readCursors(client: GrpcClient): Promise<Readonly<Record<string, string>>> {
  const cursors: Record<string, string> = {};
  for (const { definition } of value(await client.listSchedules()).schedules) {
    const name = definition?.name ?? "";
    cursors[name] = value(await client.getSchedule(name)).schedule?.carried?.value ?? "";
  }
  return cursors;
}
