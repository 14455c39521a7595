import { posix } from "node:path";
import { AT_FDCWD, ERRNO, MS, O, S_IF } from "./linux.ts";
import type { MountTable } from "./mount-table.ts";
import type { Argument, Plan, Variable } from "./plan.ts";

/** `source` is a real path of the host. `flags` are added to the restrictions that it has there. */
export type Bind = {
  readonly source: string;
  readonly target: string;
  readonly isDirectory: boolean;
  readonly flags: number;
};

type FileSystem = { readonly type: string; readonly flags: number; readonly options: string };

export const NO_PRIVILEGES = MS.NOSUID | MS.NODEV;

/** Every machine has this directory, and it holds no source of a mount. */
const STAGE = "/proc/sys";
/** `mount` takes no descriptor, only its path. This one is above all that a plan has open. */
const TARGET_FD = 63;
const TARGET_PATH = `/proc/self/fd/${TARGET_FD}`;
const MNT_DETACH = 2;
const COPY_BYTES_MAX = 2 ** 30;

/** Adds the steps that build a root directory in memory, in a new mount namespace. */
export class NewRoot {
  readonly #plan: Plan;
  readonly #table: MountTable;
  readonly #directories = new Set(["/"]);

  constructor(plan: Plan, table: MountTable) {
    this.#plan = plan;
    this.#table = table;
    plan.onFailure("cannot mount the root directory");
    plan.call("umask", 0);
    plan.call("mount", 0, "/", 0, MS.REC | MS.SLAVE);
    plan.call("mount", "tmpfs", STAGE, "tmpfs", NO_PRIVILEGES, "mode=755");
    plan.call("chdir", STAGE);
    // Otherwise a volume of the host's root would contain a writable copy of this one.
    plan.call("mount", 0, ".", 0, MS.UNBINDABLE);
  }

  link(target: string, text: string): void {
    this.#prepare(target);
    this.#plan.call("symlinkat", text, AT_FDCWD, `.${target}`);
  }

  write(target: string, text: string): void {
    this.#prepare(target);
    this.#plan.write(`.${target}`, text, O.CREAT | O.EXCL);
  }

  copy(target: string, source: string): void {
    this.#prepare(target);
    const from = this.#plan.open(source, O.RDONLY);
    const to = this.#plan.open(`.${target}`, O.WRONLY | O.CREAT | O.EXCL);
    this.#plan.call("sendfile", to, from, 0, COPY_BYTES_MAX);
    this.#plan.close(from, to);
  }

  mount(target: string, { type, flags, options }: FileSystem): void {
    this.#plan.onFailure(`cannot mount ${target}`);
    this.#makeDirectory(target);
    this.#plan.call("mount", type, `.${target}`, type, flags, options);
  }

  /** Only for a target that nl has chosen, and before the first `bindUntrusted`. */
  bind(bind: Bind): void {
    const path = `.${bind.target}`;
    this.#plan.onFailure(`cannot mount ${bind.target}`);
    this.#makeDirectory(posix.dirname(bind.target));
    this.#create(AT_FDCWD, path, bind.isDirectory);
    this.#plan.call("mount", bind.source, path, 0, MS.BIND | MS.REC);
    this.#restrict(path, bind);
  }

  /** Follows no link in the target, which would still resolve to a file of the host. */
  bindUntrusted(bind: Bind): void {
    const plan = this.#plan;
    const names = posix.resolve("/", bind.target).split("/").slice(1);
    const last = names.pop() ?? "";
    const open = (parent: Variable, name: string, isDirectory: boolean): Variable =>
      plan.open(name, O.PATH | O.NOFOLLOW | (isDirectory ? O.DIRECTORY : 0), parent);
    plan.onFailure(`cannot mount ${bind.target}`);
    let parent = plan.open(".", O.PATH);
    for (const name of names) {
      this.#create(parent, name, true);
      const child = open(parent, name, true);
      plan.close(parent);
      parent = child;
    }
    this.#create(parent, last, bind.isDirectory);
    const covered = open(parent, last, bind.isDirectory);
    plan.call("dup3", covered, TARGET_FD, O.CLOEXEC);
    plan.call("mount", bind.source, TARGET_PATH, 0, MS.BIND | MS.REC);
    const mounted = open(parent, last, bind.isDirectory);
    plan.call("dup3", mounted, TARGET_FD, O.CLOEXEC);
    this.#restrict(TARGET_PATH, bind);
    plan.close(parent, covered, mounted, TARGET_FD);
  }

  /** Makes a part of a mount read-only, if it exists. */
  protect(target: string, flags: number): void {
    const path = `.${target}`;
    this.#plan.onFailure(`cannot make ${target} read-only`);
    this.#plan.unless([ERRNO.ENOENT], ["mount", path, path, 0, MS.BIND], () =>
      this.makeReadOnly(target, flags),
    );
  }

  makeReadOnly(target: string, flags: number): void {
    this.#plan.onFailure(`cannot make ${target} read-only`);
    this.#plan.call("mount", 0, `.${target}`, 0, MS.REMOUNT | MS.BIND | MS.RDONLY | flags);
  }

  /**
   * `pivot_root` is impossible on an initial RAM disk and in some containers. The host's mounts
   * then stay in the namespace, where a process without capabilities cannot reach them.
   */
  enter(): void {
    const plan = this.#plan;
    this.makeReadOnly("/", NO_PRIVILEGES);
    plan.onFailure("cannot change the root directory");
    plan.unless([ERRNO.EINVAL, ERRNO.EPERM, ERRNO.ENOSYS], ["pivot_root", ".", "."], () =>
      plan.call("umount2", ".", MNT_DETACH),
    );
    plan.call("chroot", ".");
  }

  #restrict(target: string, { source, flags: added }: Bind): void {
    // A later mount of the host would arrive without the restrictions.
    if (added & MS.RDONLY) this.#plan.call("mount", 0, target, 0, MS.REC | MS.PRIVATE);
    for (const { path, flags } of this.#table.boundWith(source)) {
      // A mount that the launcher cannot reach is out of the job's reach too.
      const errors = path === "" ? [] : [ERRNO.EACCES];
      const wanted = MS.REMOUNT | MS.BIND | flags | added;
      this.#plan.tolerate(errors, "mount", 0, `${target}${path}`, 0, wanted);
    }
  }

  #prepare(target: string): void {
    this.#plan.onFailure(`cannot create ${target}`);
    this.#makeDirectory(posix.dirname(target));
  }

  #makeDirectory(path: string): void {
    if (this.#directories.has(path)) return;
    this.#directories.add(path);
    this.#makeDirectory(posix.dirname(path));
    this.#create(AT_FDCWD, `.${path}`, true);
  }

  #create(parent: Argument, name: string, isDirectory: boolean): void {
    if (isDirectory) this.#plan.tolerate([ERRNO.EEXIST], "mkdirat", parent, name, 0o755);
    else this.#plan.tolerate([ERRNO.EEXIST], "mknodat", parent, name, S_IF.REG | 0o444);
  }
}
