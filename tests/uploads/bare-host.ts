import { existsSync, mkdirSync, mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { tarEntry, tarParts } from "../../cmd/uploads/tar-parts.ts";
import { UNDATED_MILLIS } from "../../engine/model/files/undated-files.ts";
import type { AttemptId } from "../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../engine/model/job-fields/spec-defaults.ts";
import { NO_PERMISSIONS } from "../../engine/model/node/permissions.ts";
import { DiskGuard } from "../../engine/task-host/disk/disk-guard.ts";
import { archivePath } from "../../engine/task-host/files/archive-path.ts";
import { JobDirectory } from "../../engine/task-host/files/job-directory.ts";
import { prepareSandbox } from "../../engine/task-host/files/prepare-sandbox.ts";
import { SecretFiles } from "../../engine/task-host/files/secret-files.ts";
import type { Job } from "./edit-loop.ts";
import { PROBE } from "./project.ts";

const ARCHIVES = 6;

/**
 * The part of a task host that fills and keeps /work, in this process. A job is a bare shell, and
 * an upload is divided into tiny archives, so a round takes milliseconds.
 */
export class BareHost {
  readonly #directory: string;
  readonly #disk: DiskGuard;

  constructor(nodeDirectory: string) {
    this.#directory = join(nodeDirectory, "host");
    for (const name of ["host", "uploads"]) mkdirSync(join(nodeDirectory, name));
    this.#disk = new DiskGuard({ directory: this.#directory, settings: { minFreeBytes: 0 } });
  }

  readonly run = async (job: Job): Promise<string> => {
    const directory = mkdtempSync(join(this.#directory, "task-"));
    const ids = { attemptId: "testtesttest.1" as AttemptId, fence: 1, clusterId: "c" };
    const spec = { ...SPEC_DEFAULTS, name: "", command: ["sh"], image: "", env: {}, labels: {} };
    const upload = { spec: { ...spec, upload: "list" }, archives: this.#store(job) };
    const prepared = await prepareSandbox({
      request: { ...ids, ...upload, principal: `user/${job.owner}` },
      directory,
      hostDirectory: this.#directory,
      hasSandbox: true,
      keptWork: this.#disk.keptWork,
      hasFreeSpace: this.#disk.hasFreeSpace,
      signal: new AbortController().signal,
      secrets: new SecretFiles(this.#directory),
      permissions: NO_PERMISSIONS,
      sealed: [],
    });
    if (!prepared.ok) throw new Error(prepared.error.detail);
    const { uid, gid, mounts, reuse } = prepared.value;
    const asUser = ["setpriv", `--reuid=${uid}`, `--regid=${gid}`, "--clear-groups"];
    const cwd = mounts[0]?.source ?? directory;
    const { stdout } = Bun.spawnSync([...asUser, "sh", "-c", job.script], { cwd });
    reuse?.keep("exited");
    await JobDirectory.remove(directory);
    return stdout.toString();
  };

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#disk.keptWork.clear();
  }

  /** The members of one directory are spread over the archives. */
  #store({ project, isUndated }: Job): readonly string[] {
    const names = project.entries().flatMap(({ name, stats }) => {
      if (!stats.isDirectory()) return name;
      return readdirSync(join(project.path, name)).length === 0 ? `${name}/` : [];
    });
    const groups = Map.groupBy(names, (name) => Bun.hash.crc32(name) % ARCHIVES);
    const times = isUndated && { modifiedMillis: UNDATED_MILLIS };
    return [[PROBE], ...groups.values()].map((group) => {
      const entries = group.map((name) => ({ ...tarEntry(project.path, name), ...times }));
      const tar = Buffer.concat([...tarParts(project.path, entries)].map(({ read }) => read()));
      const hash = Bun.CryptoHasher.hash("sha256", tar, "hex");
      const path = archivePath(this.#directory, hash);
      if (!existsSync(path)) writeFileSync(path, tar);
      return hash;
    });
  }
}
