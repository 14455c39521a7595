import { WRITE_FAILURES } from "../../model/disk/low-disk-messages.ts";
import { formatNumber } from "../../model/job-fields/format-value.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { enforcedLimit } from "../../model/jobs/here.ts";
import { markedFailure, probeNodeDisk } from "../../storage/disk/failed-writes.ts";
import { shmBytesOf, tmpBytesOf } from "../drivers/process/sandbox.ts";
import type { Mount, TaskExit } from "../drivers/task-driver.ts";
import type { TaskOutput } from "../output/task-output.ts";
import type { Outcome } from "../tasks/task-end.ts";

type Ended = {
  readonly spec: JobSpec;
  readonly driver: string;
  readonly outcome: Outcome;
  readonly exit: Pick<TaskExit, "hasHitPids" | "hasFilledTmp" | "hasFilledShm">;
  readonly output: TaskOutput;
  /** Null for an adopted task. */
  readonly mounts: readonly Mount[] | null;
};

/** What shells, C libraries and language runtimes print at each limit. */
const NO_PROCESS =
  /can(?:not|'t) fork|fork(?:\(\))?(?: failed)?: (?:retry|resource temporarily)|(?:spawn|pthread_create|new thread).*(?:EAGAIN|resource temporarily|failed)|can't start new thread|create (?:new )?(?:native|OS) thread|spawn thread|BlockingIOError: \[Errno 11\] Resource/i;
const NO_SPACE = /No space left on device|ENOSPC/i;
const OVER_QUOTA = /quota exceeded|EDQUOT/i;
const NO_NETWORK =
  /Temporary failure in name resolution|Network is unreachable|Could not resolve host|bad address|Temporary failure resolving|EAI_AGAIN|ENETUNREACH|could not translate host name|Failed to establish a new connection: \[Errno -|\(from versions: none\)|dns error/i;
const CONNECTION_FAILED =
  /Connection refused|ECONNREFUSED|Failed to connect to (?:localhost|127\.)/i;
const NO_SOCKET = /(?:Failed to|Could ?n[o']t|Unable to) connect/i;
const DENIED =
  /Permission denied|Operation not permitted|Function not implemented|\bE(?:ACCES|PERM|NOSYS)\b|PermissionError|AccessDenied/i;
const NO_FILE = /No such file or directory/;
const READ_ONLY = /Read-only file system|EROFS/i;
const UNREADABLE = /Bad file (?:descriptor|number)|EBADF/i;

const LAST_BYTES = 4096;

/**
 * One line that names the limit of the sandbox that a failed job hit, and the flag that raises it.
 * Empty if neither the kernel nor the end of its output reports one.
 */
export async function failureHint(ended: Ended): Promise<string> {
  const { spec, outcome, exit } = ended;
  const hasFailed = outcome.end === "exited" ? outcome.exitCode !== 0 : outcome.end === "signalled";
  const pids = pidsHint(spec);
  // A fork bomb does not exit by itself.
  if (outcome.end === "timeout" && exit.hasHitPids && pids) return `${outcome.detail}; ${pids}`;
  if (!hasFailed) return "";
  const lines = await lastLines(ended.output);
  const matching = (sign: RegExp): string[] => lines.filter((line) => sign.test(line));
  if (pids && (exit.hasHitPids || matching(NO_PROCESS).length > 0)) return pids;
  const general =
    fullDiskHint(ended.output.directory, matching) || inputHint(spec, matching(UNREADABLE));
  if (general !== "" || ended.driver === "plain") return general;
  if (ended.driver === "landlock") return confinedHint(ended, matching);
  return (
    spaceHint(ended, matching(NO_SPACE)) ||
    readOnlyHint(ended, matching(READ_ONLY)) ||
    networkHint(spec, matching) ||
    absenceHint(ended, matching(NO_FILE))
  );
}

/** A denied socket is reported like a denied file, so that hint names the network too. */
function confinedHint(ended: Ended, matching: (sign: RegExp) => string[]): string {
  const isOffline = ended.spec.network === "none";
  if (matching(DENIED).length > 0) {
    const offline = isOffline ? " and had no network (--network host)" : "";
    return `the job was confined to its own directories${offline}: write to $TMPDIR instead of /tmp, use --here for your files, or run nl doctor on the node to get a full sandbox`;
  }
  const hasConnected = [NO_NETWORK, NO_SOCKET].some((sign) => matching(sign).length > 0);
  if (isOffline && hasConnected) return "the job had no network: use --network host";
  return absenceHint(ended, matching(NO_FILE));
}

/** The `read` of most shells fails without a message. */
function inputHint({ lacksInput, command }: JobSpec, errors: readonly string[]): string {
  const mayHaveRead =
    errors.length > 0 || command.some((word) => /(?:^|[\s;&|(])read\s/.test(word));
  return lacksInput && mayHaveRead
    ? "standard input was not passed to the job: to pass it, use nl run -i or --stdin FILE; for an empty one, add </dev/null"
    : "";
}

/** The job's files are still there, so a disk that they have filled is still full. */
function fullDiskHint(directory: string, matching: (sign: RegExp) => string[]): string {
  if (matching(NO_SPACE).length + matching(OVER_QUOTA).length === 0) return "";
  const failure = markedFailure(directory) ?? probeNodeDisk(directory);
  if (failure === null) return "";
  return `the node's disk was full (${WRITE_FAILURES[failure]}): free disk space, and run the job again`;
}

/** A volume is read-only because the job or the node says so. */
function readOnlyHint({ spec, driver }: Ended, errors: readonly string[]): string {
  const line = errors.at(-1);
  if (line === undefined || driver !== "docker") return "";
  if (spec.volumes.some(({ target }) => line.includes(target))) return "";
  return "the image is read-only: write to /tmp or a volume (-v), and install programs when you build the image";
}

/** Quotes nothing, because users who may not read the output see it too. */
function absenceHint({ spec, outcome }: Ended, errors: readonly string[]): string {
  // An absolute path does not name a file of the submitter's directory, and 127 means a program.
  const isRelative = errors.some((line) => !/[\s'"`‘]\/(?!work\/|tmp\/)/.test(line));
  if (!isRelative || outcome.exitCode === 127 || spec.after.length + spec.volumes.length > 0)
    return "";
  return spec.upload === ""
    ? "a sandbox does not see your files: if the job needs them, use --upload DIR or --here"
    : "if the missing file is in your directory, check .gitignore: an upload leaves out ignored files";
}

function pidsHint(spec: JobSpec): string {
  const pids = enforcedLimit(spec, "pids", spec.resources.pids);
  if (!Number.isFinite(pids)) return "";
  return `the job is limited to ${pids} processes and threads: raise the limit with --pids N`;
}

/** Reads both streams, because test runners and `2>&1` print errors on standard output. */
async function lastLines(output: TaskOutput): Promise<readonly string[]> {
  const { signal } = new AbortController();
  const chunks = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] };
  const request = { offset: 0, tailBytes: LAST_BYTES, follow: false, holds: false, signal };
  for await (const { stream, data } of output.read(request)) {
    chunks[stream === "stderr" ? "stderr" : "stdout"].push(Buffer.from(data));
  }
  return `${Buffer.concat(chunks.stderr)}\n${Buffer.concat(chunks.stdout)}`.split("\n");
}

/**
 * A job leaves nothing full if it deletes its files, or if one allocation was too large. Its output
 * does not show where that was, so the hint then names each candidate. No flag helps in a volume.
 */
function spaceHint({ spec, mounts, exit }: Ended, errors: readonly string[]): string {
  if (exit.hasFilledTmp) return tmpHint(spec);
  if (exit.hasFilledShm) return shmHint(spec);
  const line = errors.at(-1);
  if (line === undefined || spec.volumes.some(({ target }) => line.includes(target))) return "";
  const isTmpOnDisk = mounts?.some(({ target }) => target === "/tmp");
  return isTmpOnDisk ? shmHint(spec) : `${tmpHint(spec)}; ${shmHint(spec)}`;
}

const tmpHint = (spec: JobSpec): string => limited("/tmp", tmpBytesOf(spec), "--tmp");
const shmHint = (spec: JobSpec): string => limited("/dev/shm", shmBytesOf(spec), "--shm");

const limited = (path: string, bytes: number, flag: string): string =>
  `${path} is limited to ${formatNumber("size", bytes)}: raise the limit with ${flag} SIZE`;

/** Without a network, only a connection to the job's own loopback address can be refused. */
function networkHint({ network }: JobSpec, matching: (sign: RegExp) => string[]): string {
  if (network !== "none") return "";
  if (matching(NO_NETWORK).length > 0) return "the job had no network: use --network bridge";
  return matching(CONNECTION_FAILED).length > 0
    ? "the job had no network, and its localhost is not the node's: use --network host"
    : "";
}
