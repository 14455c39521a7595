import { statSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Encrypter } from "age-encryption";
import type { Client, SavedPiece, SavedSnapshot } from "../../engine/client/client.ts";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import { type NlError, nlError } from "../../engine/model/error-code.ts";
import type { Index, PeerId, Term } from "../../engine/model/ids.ts";
import { savedUploads } from "../../engine/model/wire/backup-manifest.ts";
import { SNAPSHOT_LACKS_SECRETS } from "../../engine/model/wire/plain-snapshot.ts";
import { createEncrypter, writeBackupFile } from "../../engine/offline/backup-file.ts";
import { writeSnapshotFile } from "../../engine/offline/snapshot-file.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { firstArgument, flagNames, givenFlag, switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { ENCRYPT_ARGS, encryptionKey } from "./backup-key.ts";

export const snapshotSave = command({
  name: "save",
  summary: "Save a snapshot or an encrypted, complete backup of a running cluster",
  operation: { "": "Cluster.SaveSnapshot", "--recipient": "Cluster.SaveBackup" },
  examples: [
    "nl snapshot save monday.age --passphrase-file -",
    "nl snapshot save - --passphrase-file ~/nl-passphrase | ssh backup 'cat >nl.age'",
    "nl snapshot save monday.snap --no-secrets",
  ],
  args: {
    force: switchFlag("Overwrite the file if it exists"),
    ...ENCRYPT_ARGS,
    "no-secrets": switchFlag("Save a plain snapshot, although a restore from it lacks the secrets"),
  },
  positionals: { name: "FILE", min: 1, max: 1 },
  run: async (args, world) => {
    const name = firstArgument(args);
    const mayReplace = args.force === true;
    checkTarget(name, mayReplace, world);
    const noSecrets = args["no-secrets"] === true;
    const keyFlag = givenFlag(args, flagNames(ENCRYPT_ARGS));
    if (noSecrets && keyFlag !== undefined)
      throw new UsageError(`--no-secrets cannot be used with --${keyFlag}`, "choose one of them");
    const key = await encryptionKey(args, world);
    const encrypter = key === null ? null : orFail(await createEncrypter(key));
    return withClient({ args, world }, (client) => {
      const saveTo = (path: string): Promise<number> => {
        const saving = { client, path, name, mayReplace, world };
        return encrypter === null ? save(saving, noSecrets) : saveBackup(saving, encrypter);
      };
      return name === "-" ? saveToOutput(saveTo, world) : saveTo(name);
    });
  },
});

type Saving = {
  readonly client: Client;
  readonly path: string;
  /** The name as the user typed it. */
  readonly name: string;
  readonly mayReplace: boolean;
  readonly world: World;
};

function checkTarget(name: string, mayReplace: boolean, world: World): void {
  if (name === "-") {
    if (!world.outIsTerminal) return;
    throw new UsageError("cannot write a binary snapshot to a terminal", "nl snapshot save FILE");
  }
  const found = statSync(name, { throwIfNoEntry: false });
  if (found?.isFile() === false) throw notFile(name);
  if (!mayReplace && found !== undefined) throw taken(name);
}

const taken = (path: string): NlFailure =>
  nlFailure(
    "refused",
    `${path} already exists`,
    "choose another name, or overwrite it with --force",
  );

/** The snapshot is renamed into position, which would replace a device such as /dev/null. */
const notFile = (path: string): NlFailure =>
  nlFailure(
    "refused",
    `${path} is not a file`,
    "specify a regular file; it is created once the snapshot is complete",
  );

/** Saves to a file first, so that the reader gets a complete, verified snapshot or nothing. */
async function saveToOutput(
  saveTo: (path: string) => Promise<number>,
  world: World,
): Promise<number> {
  const directory = await mkdtemp(join(tmpdir(), "nl-snapshot-"));
  const path = join(directory, "snapshot");
  try {
    const code = await saveTo(path);
    for await (const chunk of Bun.file(path).stream()) world.out(chunk);
    return code;
  } finally {
    await rm(directory, { recursive: true });
  }
}

async function saveBackup(saving: Saving, encrypter: Encrypter): Promise<number> {
  const { client, path, name, mayReplace, world } = saving;
  const progress = new ProgressLine(world);
  let bytes = 0;
  const chunks = async function* () {
    for await (const chunk of client.saveBackup(world.interrupted)) {
      const { data } = orFail(chunk);
      bytes += data.length;
      progress.show(null, `${bytes} bytes`);
      yield data;
    }
    if (world.interrupted.aborted) throw new Interrupted("nothing was saved");
  };
  const writing = writeBackupFile(path, { chunks: chunks(), encrypter, mayReplace });
  const { manifest } = orFail(await writing.finally(() => progress.clear()));
  const { missingUploads, nodes } = manifest;
  world.err(
    `saved ${name}: complete backup with ` +
      `${counted(savedUploads(manifest), "upload")}, ${bytes} bytes, verified and encrypted\n`,
  );
  const silent = nodes.filter(({ settings }) => settings === null).map(({ id }) => id);
  if (silent.length > 0) world.err(`warning: no settings were reported by ${silent.join(", ")}\n`);
  if (missingUploads.length === 0) return 0;
  world.err(
    `error: the backup lacks ${counted(missingUploads.length, "upload")} that no reachable server has\n` +
      "hint: start stopped servers or apply the schedules and templates again, then save again\n",
  );
  return EXIT_PARTLY_FAILED;
}

async function save(saving: Saving, noSecrets: boolean): Promise<number> {
  const { client, path, name, mayReplace, world } = saving;
  // The backup before an upgrade comes from servers of 1.6.0, which do not check this.
  const listed = noSecrets ? null : await client.listSecrets();
  if (listed?.ok && listed.value.secrets.length > 0) throw new NlFailure(SNAPSHOT_LACKS_SECRETS);
  const chunks = client.saveSnapshot(world.interrupted, { noSecrets })[Symbol.asyncIterator]();
  const first = await chunks.next();
  if (world.interrupted.aborted) throw new Interrupted("nothing was saved");
  const snapshot = snapshotHeader(first.done === true ? null : orFail(first.value));
  const progress = new ProgressLine(world);
  const written = await writeSnapshotFile(path, {
    snapshot,
    chunks: snapshotBytes(chunks, world),
    mayReplace,
    onProgress: (bytes) => progress.show(bytes / snapshot.bytes, `${bytes} bytes`),
  });
  progress.clear();
  orFail(written);
  world.err(
    `saved ${name}: plain snapshot without users and uploads, ${snapshot.bytes} bytes, verified\n`,
  );
  return 0;
}

async function* snapshotBytes(
  chunks: AsyncIterator<Result<SavedPiece, NlError>>,
  world: World,
): AsyncGenerator<Result<Uint8Array, NlError>> {
  for (let next = await chunks.next(); next.done !== true; next = await chunks.next()) {
    if (!next.value.ok) return yield next.value;
    const { kind } = next.value.value;
    if (kind?.$case !== "data") return yield err(unknownChunk());
    yield ok(kind.value);
  }
  if (world.interrupted.aborted) throw new Interrupted("nothing was saved");
}

function snapshotHeader(chunk: SavedPiece | null) {
  const kind = chunk?.kind;
  const snapshot: SavedSnapshot | null = kind?.$case === "snapshot" ? kind.value : null;
  if (snapshot?.conf === undefined) throw new NlFailure(unknownChunk());
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = snapshot.conf;
  return {
    index: snapshot.index as Index,
    term: snapshot.term as Term,
    conf: {
      voters: voters as PeerId[],
      votersOutgoing: votersOutgoing as PeerId[],
      learners: learners as PeerId[],
      learnersNext: learnersNext as PeerId[],
      autoLeave,
    },
    id: snapshot.id,
    bytes: snapshot.bytes,
    sha256: snapshot.sha256,
  };
}

const unknownChunk = (): NlError =>
  nlError(
    "refused",
    "the cluster's response is not a snapshot",
    "use a client of the same version as the cluster",
  );
