import { dlopen, FFIType, read } from "bun:ffi";
import { orNull } from "../../lib/result.ts";

/** System calls for disks that Bun does not offer. Each reports failure where it is unavailable. */

const { i32, i64, u64, ptr } = FFIType;
const LIBRARIES = ["libc.so.6", "libc.musl-x86_64.so.1", "libc.musl-aarch64.so.1"];
const SYMBOLS = {
  fallocate: { args: [i32, i32, i64, i64], returns: i32 },
  ioctl: { args: [i32, u64, ptr], returns: i32 },
  syscall: { args: [i64, i64, u64, u64, ptr], returns: i32 },
  __errno_location: { args: [], returns: ptr },
} as const;

/** Since Linux 5.14. The number is the same on x64 and arm64. */
const QUOTACTL_FD = 443;
/** QCMD(Q_GETQUOTA, 0) */
const GET_QUOTA = 0x80000700;
/** QCMD(Q_XGETQSTAT, 0). Despite its name, it is not limited to XFS. */
const GET_QUOTA_STATE = 0x580500;
/** USRQUOTA with FS_QUOTA_UDQ_ENFD, and GRPQUOTA with FS_QUOTA_GDQ_ENFD. */
const QUOTA_KINDS = {
  user: { type: 0, enforced: 0x2 },
  group: { type: 1, enforced: 0x8 },
} as const;

export type QuotaKind = keyof typeof QUOTA_KINDS;

let loaded: ReturnType<typeof load> | undefined;

/**
 * Returns 0 or the errno, or null if the call is unavailable. Avoids `posix_fallocate`, which falls
 * back to writing every block and would block the event loop.
 */
export function fallocate(fd: number, bytes: number, offset = 0): number | null {
  const calls = libc();
  // Look this up first, so that nothing runs between the call and reading errno.
  const errorNumber = calls?.__errno_location() ?? null;
  if (calls === null || errorNumber === null) return null;
  if (bytes === 0) return 0;
  return calls.fallocate(fd, 0, offset, bytes) === 0 ? 0 : read.i32(errorNumber);
}

export const ioctl = (fd: number, request: number, argument: Uint8Array): boolean =>
  libc()?.ioctl(fd, request, argument) === 0;

/** The fields of `struct if_dqblk` (quotactl(2)), or null if the file system keeps no quotas. */
export function getQuota(fd: number, kind: QuotaKind, id: number): readonly number[] | null {
  const fields = new BigUint64Array(9);
  const status = libc()?.syscall(QUOTACTL_FD, fd, GET_QUOTA + QUOTA_KINDS[kind].type, id, fields);
  return status === 0 ? Array.from(fields, Number) : null;
}

/** A mount can count usage, and store limits, without enforcing them. Null if that is unknown. */
export function enforcesQuota(fd: number, kind: QuotaKind): boolean | null {
  const { type, enforced } = QUOTA_KINDS[kind];
  const state = Buffer.alloc(256);
  const status = libc()?.syscall(QUOTACTL_FD, fd, GET_QUOTA_STATE + type, 0, state);
  return status === 0 ? (state.readUInt16LE(2) & enforced) !== 0 : null;
}

function libc(): ReturnType<typeof load> {
  if (loaded === undefined) loaded = load();
  return loaded;
}

function load() {
  for (const name of LIBRARIES) {
    const library = orNull(() => dlopen(name, SYMBOLS));
    if (library !== null) return library.symbols;
  }
  return null;
}
