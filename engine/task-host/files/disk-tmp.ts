import { chmodSync, mkdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { plainPath } from "../../model/files/plain-path.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import { MS } from "../drivers/launcher/linux.ts";
import { readMountTable } from "../drivers/launcher/mount-table.ts";
import type { Mount } from "../drivers/task-driver.ts";

/** `directory` is the task's directory. */
export const diskTmpPath = (directory: string): string => join(directory, "tmp");

/**
 * Whether the job can install packages, which need more than a /tmp in memory (ADR-0093). An element
 * without a network keeps that /tmp, and with it its warm sandbox. A batch script, which has /tmp as
 * its TMPDIR, copies its data there.
 */
export function wantsDiskTmp({ spec, array = "" }: Pick<TaskRequest, "spec" | "array">): boolean {
  const canInstall = spec.network !== "none" || (spec.upload !== "" && array === "");
  const isScratch = spec.env["TMPDIR"] === "/tmp";
  return (canInstall || isScratch) && spec.tmpBytes === 0 && spec.here === "";
}

/** Returns no mount if one of `others` is in /tmp, because a process sandbox rejects nested mounts. */
export function makeDiskTmp(directory: string, others: readonly Mount[]): readonly Mount[] {
  if (others.some(({ target }) => `${plainPath(target)}/`.startsWith("/tmp/"))) return [];
  const source = diskTmpPath(directory);
  mkdirSync(source, { recursive: true });
  chmodSync(source, 0o1777);
  // Jobs run programs from /tmp.
  const [disk] = readMountTable().boundWith(realpathSync(source));
  return (disk?.flags ?? 0) & MS.NOEXEC ? [] : [{ source, target: "/tmp", readOnly: false }];
}
