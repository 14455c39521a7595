import { createHmac, randomBytes } from "node:crypto";
import { chownSync, lstatSync, mkdirSync, readdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../../lib/result.ts";
import type { AttemptId } from "../../../model/ids.ts";
import { encodePlan } from "../launcher/encode-plan.ts";
import { LAUNCHER_PATH, withLauncherFiles } from "../launcher/launcher-files.ts";
import { Plan } from "../launcher/plan.ts";
import { becomeUser } from "../launcher/privileges.ts";
import { variablesOf } from "../launcher/processes.ts";
import { isRoot } from "./sandbox.ts";
import { SYSTEM_PATH } from "./system-path.ts";

type Owner = { readonly uid: number; readonly gid: number };

/** Every account can reach it, unlike the node's own directory. */
const PARENT = "/tmp";
const PREFIX = "nl-task-";

/** The second try is for a task that has left a read-only directory. */
const REMOVE = 'rm -rf -- "$0" || { chmod -R u+rwX -- "$0"; rm -rf -- "$0"; }';

/**
 * The directories of tasks without a sandbox, for a script or as a home. Other accounts and other
 * clusters share the parent, and can guess an attempt's id, so the names depend on a secret.
 */
export class PrivateDirectories {
  readonly #secret = randomBytes(32);
  /** Distinguishes this host from earlier ones with its key. */
  readonly #instance = randomBytes(3).toString("hex");
  readonly #hostKey: string;

  constructor(hostKey: string) {
    this.#hostKey = hostKey;
  }

  /** Short, because programs create sockets in `TMPDIR`, whose paths have at most 107 bytes. */
  pathOf(attemptId: AttemptId): string {
    const digest = createHmac("sha256", this.#secret).update(attemptId).digest("hex");
    return join(PARENT, `${PREFIX}${this.#instance}-${this.#hostKey}-${digest.slice(0, 16)}`);
  }

  /** Throws if the name exists. Without `owner`, it belongs to nl's own user. */
  create(attemptId: AttemptId, owner: Owner | undefined): void {
    const path = this.pathOf(attemptId);
    mkdirSync(path, { mode: 0o700 });
    if (isRoot() && owner !== undefined) chownSync(path, owner.uid, owner.gid);
  }

  remove(attemptId: AttemptId): Promise<void> {
    return removeAsOwner(this.pathOf(attemptId));
  }

  /** Removes those of earlier hosts with this key, whose tasks ended with them. */
  async sweep(): Promise<void> {
    const pattern = new RegExp(`^${PREFIX}(.+)-${this.#hostKey}-[0-9a-f]+$`);
    for (const name of readdirSync(PARENT)) {
      const [, instance] = pattern.exec(name) ?? [];
      if (instance === undefined || instance === this.#instance) continue;
      await removeAsOwner(join(PARENT, name));
    }
  }
}

/** Runs as the directory's owner, because a link in it could redirect root anywhere. */
async function removeAsOwner(path: string): Promise<void> {
  const found = lstatSync(path, { throwIfNoEntry: false });
  // Saves two programs in the common case, an empty directory. It follows no link.
  if (found === undefined || succeeds(() => rmdirSync(path))) return;
  const plan = new Plan();
  if (isRoot() && found.uid !== 0) becomeUser(plan, found);
  plan.call("execve", "/bin/sh", ["sh", "-c", REMOVE, path, 0], variablesOf({ PATH: SYSTEM_PATH }));
  const child = withLauncherFiles(encodePlan(plan), (fds) =>
    Bun.spawn([LAUNCHER_PATH], { cwd: "/", env: {}, stdio: [null, null, null, null, ...fds] }),
  );
  await child.exited;
}
