import { fstatSync, openSync, statfsSync, statSync } from "node:fs";
import { orNull } from "../../lib/result.ts";
import { closing } from "../small-files/closing.ts";
import { tryReadFile } from "../small-files/try-read-file.ts";
import { enforcesQuota, getQuota, ioctl, type QuotaKind } from "./disk-calls.ts";

/** An amount of bytes or inodes. Both figures are infinite if there is no limit. */
export type Allowance = { readonly total: number; readonly free: number };

export type Quota = { readonly bytes: Allowance; readonly inodes: Allowance };

export const UNLIMITED: Allowance = { total: Infinity, free: Infinity };
export const NO_QUOTA: Quota = { bytes: UNLIMITED, inodes: UNLIMITED };

const QUOTA_BLOCK_BYTES = 1024;
const SET_GROUP_ID = 0o2000;
const BTRFS = 0x9123683e;
const BTRFS_IOC_FS_INFO = 0x8400941f;
const BTRFS_IOC_INO_LOOKUP = 0xd0009412;
const SUBVOLUME_INODE = 256n;
/** Most disks have no quota, and their free space is read for every task. */
const RECHECK_MILLIS = 10_000;
/** Btrfs is made to commit once uncommitted data exceeds this share of the remaining quota. */
const UNCOMMITTED_SHARE = 1 / 8;
const COMMIT_MILLIS_MIN = 250;

let withoutQuota = { device: -1, untilMillis: 0 };
let committedAtMillis = Number.NEGATIVE_INFINITY;
/** By directory, while a commit is in progress: whether another must follow it. */
const commits = new Map<string, boolean>();

/**
 * The quota that the kernel reports for a directory: that of its owners, or of a Btrfs subvolume.
 * A project quota is already part of `statfs`. Any other shows only when a write fails.
 */
export function readQuota(directory: string): Quota {
  const device = orNull(() => statSync(directory).dev) ?? -1;
  const nowMillis = performance.now();
  if (device === withoutQuota.device && nowMillis < withoutQuota.untilMillis) return NO_QUOTA;
  const read = isBtrfs(directory)
    ? (fd: number) => readSubvolumeQuota(fd, directory)
    : readOwnerQuota;
  const quota = withDirectory(directory, read) ?? NO_QUOTA;
  if (quota.bytes !== UNLIMITED || quota.inodes !== UNLIMITED) return quota;
  withoutQuota = { device, untilMillis: nowMillis + RECHECK_MILLIS };
  return NO_QUOTA;
}

/** Btrfs counts deleted files against a quota until its next commit, which can be 30 s away. */
export function refreshQuota(directory: string): void {
  if (readQuota(directory) !== NO_QUOTA && isBtrfs(directory)) commit(directory);
}

/** The kernel allows writes beyond a soft limit until its grace time has passed. */
export function parseQuota(fields: readonly number[], nowSeconds: number): Quota {
  const [hardBlocks = 0, softBlocks = 0, usedBytes = 0] = fields;
  const [hardInodes = 0, softInodes = 0, usedInodes = 0] = fields.slice(3);
  const [blockGraceEnd = 0, inodeGraceEnd = 0] = fields.slice(6);
  const limit = (hard: number, soft: number, graceEnd: number): number =>
    soft > 0 && graceEnd > 0 && nowSeconds >= graceEnd ? soft : hard;
  return {
    bytes: allowance(limit(hardBlocks, softBlocks, blockGraceEnd) * QUOTA_BLOCK_BYTES, usedBytes),
    inodes: allowance(limit(hardInodes, softInodes, inodeGraceEnd), usedInodes),
  };
}

export const tighter = (a: Allowance, b: Allowance): Allowance => (b.free < a.free ? b : a);

/** The tighter of the quotas of the user and the group that would own a new file. */
function readOwnerQuota(fd: number): Quota {
  const uid = process.geteuid?.() ?? 0;
  // The kernel does not hold root to a quota, and XFS stores its default limits under that id.
  if (uid === 0) return NO_QUOTA;
  const { mode, gid: directoryGid } = fstatSync(fd);
  const gid = (mode & SET_GROUP_ID) === 0 ? (process.getegid?.() ?? 0) : directoryGid;
  const user = enforcedQuota(fd, "user", uid);
  const group = gid === 0 ? NO_QUOTA : enforcedQuota(fd, "group", gid);
  return { bytes: tighter(user.bytes, group.bytes), inodes: tighter(user.inodes, group.inodes) };
}

function enforcedQuota(fd: number, kind: QuotaKind, id: number): Quota {
  const fields = getQuota(fd, kind, id);
  if (fields === null || enforcesQuota(fd, kind) === false) return NO_QUOTA;
  return parseQuota(fields, Date.now() / 1000);
}

function readSubvolumeQuota(fd: number, directory: string): Quota | null {
  const group = quotaGroupPath(fd);
  if (group === null) return null;
  const read = (name: string): number => Number(tryReadFile(`${group}/${name}`) ?? 0);
  const uncommittedBytes = read("rsv_data");
  const bytes = tighter(
    allowance(read("max_referenced"), read("referenced") + uncommittedBytes),
    allowance(read("max_exclusive"), read("exclusive") + uncommittedBytes),
  );
  // Uncommitted data includes temporary files that have already been deleted.
  const isInexact = uncommittedBytes > UNCOMMITTED_SHARE * bytes.free;
  if (isInexact && performance.now() - committedAtMillis >= COMMIT_MILLIS_MIN) commit(directory);
  return { bytes, inodes: UNLIMITED };
}

/** Any user can read these files, whereas `btrfs qgroup show` needs root. */
function quotaGroupPath(fd: number): string | null {
  const [info, lookup] = [Buffer.alloc(1024), Buffer.alloc(4096)];
  lookup.writeBigUInt64LE(SUBVOLUME_INODE, 8);
  if (!ioctl(fd, BTRFS_IOC_FS_INFO, info) || !ioctl(fd, BTRFS_IOC_INO_LOOKUP, lookup)) return null;
  const uuid = info.toString("hex", 16, 32).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  return `/sys/fs/btrfs/${uuid}/qgroups/0_${lookup.readBigUInt64LE(0)}`;
}

/**
 * Another process commits, because even `BTRFS_IOC_START_SYNC` can block until the next periodic
 * commit. Without the program `sync`, the figures are up to 30 s late.
 */
function commit(directory: string): void {
  committedAtMillis = performance.now();
  const isCommitting = commits.has(directory);
  commits.set(directory, isCommitting);
  if (isCommitting) return;
  const onExit = (): void => {
    const isRepeated = commits.get(directory);
    commits.delete(directory);
    if (isRepeated) commit(directory);
  };
  const options = { stdout: "ignore", stderr: "ignore", onExit } as const;
  const child = orNull(() => Bun.spawn(["sync", "-f", "--", directory], options));
  if (child === null) commits.delete(directory);
  else child.unref();
}

const allowance = (limit: number, used: number): Allowance =>
  limit > 0 ? { total: limit, free: Math.max(0, limit - used) } : UNLIMITED;

const isBtrfs = (directory: string): boolean =>
  orNull(() => statfsSync(directory).type >>> 0) === BTRFS;

function withDirectory<T>(directory: string, use: (fd: number) => T): T | null {
  const fd = orNull(() => openSync(directory, "r"));
  if (fd === null) return null;
  using _file = closing(fd);
  return use(fd);
}
