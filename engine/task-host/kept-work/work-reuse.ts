import { isRestricted } from "../../model/jobs/restricted.ts";
import type { AttemptEnd } from "../../model/jobs/run-facts.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import type { KeptWork, OwnedWork, Wanted } from "./kept-work.ts";
import { stampTree } from "./stamp-tree.ts";
import { WorkTree } from "./work-tree.ts";

/** After any other end, a process may be left, or the node needs the space. */
const KEPT_ENDS: readonly (AttemptEnd | null)[] = [
  "exited",
  "signalled",
  "timeout",
  "oom-killed",
  "cancelled",
];

/** A job without the admin role passes nothing to one that has it. */
export const workOwner = ({ principal, spec }: TaskRequest): string =>
  JSON.stringify([principal, isRestricted(spec)]);

/** One attempt's use of `KeptWork`: `begin`, unpack what is missing, `finish`, run, and `keep`. */
export class WorkReuse {
  readonly #cache: KeptWork;
  readonly #work: OwnedWork;
  #tree = new WorkTree();
  #isReused = false;
  #isStamped = false;

  constructor(cache: KeptWork, work: OwnedWork) {
    this.#cache = cache;
    this.#work = work;
  }

  /** Whether the directory has files from an earlier attempt. */
  get isReused(): boolean {
    return this.#isReused;
  }

  /** Returns what the directory already has. The caller adds every member that it unpacks. */
  async begin(wanted: Wanted): Promise<WorkTree> {
    const taken = await this.#cache.take(this.#work, wanted);
    this.#isReused = taken !== null;
    this.#tree = taken ?? this.#tree;
    return this.#tree;
  }

  /** Call it before anything but the upload is written into the directory. */
  async finish(): Promise<void> {
    this.#isStamped = this.#tree.isRegular && (await stampTree(this.#tree, this.#work.path));
  }

  /** Call it if the directory is unpacked anew. It is then not kept. */
  abandon(): void {
    this.#isStamped = false;
  }

  /** Idempotent. The caller removes the directory if it is still there. */
  keep(end: AttemptEnd | null): void {
    if (this.#isStamped && KEPT_ENDS.includes(end)) this.#cache.keep(this.#work, this.#tree);
    this.#isStamped = false;
  }
}
