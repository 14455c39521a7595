import { type BackupManifest, savedUploads } from "../../engine/model/wire/backup-manifest.ts";
import type { SavedSnapshot } from "../../engine/offline/snapshot-file.ts";
import { STORE_ACCESS_ARGS } from "../agent/settings/object-store-flags.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { printRecord } from "../print/print.ts";
import { DECRYPT_ARGS } from "./backup-key.ts";
import { savedFileReader } from "./open-saved.ts";

export const snapshotInspect = command({
  name: "inspect",
  summary: "Verify a snapshot file and show its contents",
  operation: "local",
  examples: [
    "nl snapshot inspect monday.snap",
    "nl snapshot inspect monday.snap -o json",
    "nl snapshot inspect monday.age --identity key.txt",
  ],
  args: { ...DECRYPT_ARGS, ...STORE_ACCESS_ARGS },
  positionals: { name: "FILE", min: 1, max: 1 },
  run: async (args, world) => {
    const read = await savedFileReader(args, world);
    const { backup, ...saved } = await read();
    if (backup !== null) orFail(await backup.readUploads());
    printRecord(snapshotRecord(saved, backup?.manifest ?? null), { args, world });
  },
});

function snapshotRecord({ snapshot, state }: SavedSnapshot, manifest: BackupManifest | null) {
  const { index, term, id, bytes, sha256, conf } = snapshot;
  const { clusterId, clusterName, featureLevel, counts } = state;
  const savedAt = new Date(state.appliedAt).toISOString();
  const elements = Object.values(state.elementCounts).reduce((sum, count) => sum + count, 0);
  const jobs = Object.entries(counts).filter(([, count]) => count > 0);
  const nodes = [...state.nodes.keys()];
  return {
    fields: [
      ["cluster", `${clusterName} (${clusterId})`],
      ["position", `index ${index}, term ${term}`],
      ["time", savedAt],
      ["members", `voters ${conf.voters.join(", ")}${learnersOf(conf.learners)}`],
      ["nodes", nodes.length === 0 ? "none" : nodes.join(", ")],
      ["jobs", `${state.jobs.size}${elements === 0 ? "" : `, ${elements} are elements of arrays`}`],
      ...jobs.map(([name, count]) => [`  ${name}`, String(count)] as const),
      ["size", `${bytes} bytes`],
      ["sha256", `${sha256} (verified)`],
      ["state hash", state.stateHash()],
      ["feature level", String(featureLevel)],
      ["kind", manifest === null ? "plain snapshot" : backupText(manifest)],
    ] as const,
    data: {
      clusterId,
      clusterName,
      index,
      term,
      id,
      conf,
      savedAt,
      bytes,
      sha256,
      featureLevel,
      verified: true,
      stateHash: state.stateHash(),
      nodes,
      jobs: state.jobs.size,
      counts,
      complete: manifest !== null,
      uploads: manifest ? savedUploads(manifest) : 0,
      missingUploads: manifest?.missingUploads.length ?? 0,
    },
    name: id,
  };
}

const backupText = (manifest: BackupManifest): string =>
  `complete backup; uploads: ${savedUploads(manifest)} verified, ${manifest.missingUploads.length} missing`;

const learnersOf = (learners: readonly number[]): string =>
  learners.length === 0 ? "" : `; learners ${learners.join(", ")}`;
