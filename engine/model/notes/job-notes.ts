import { type AttemptEnding, wasDeclined } from "../jobs/run-facts.ts";
import { type HintSpec, notFoundHints } from "./not-found-hints.ts";

/** Something that the owner of a finished job should know, and that its exit code does not show. */
export type Note = {
  /** `outcome`, `restart`, `driver` or `hint`. A newer server may send others. */
  readonly kind: string;
  /** A hint is a whole sentence. Any other text continues a sentence that starts with the job. */
  readonly text: string;
  /** If not empty, the hint applies only to a caller that has this file. */
  readonly localFile: string;
};

/** The fields that gRPC messages and REST records have in common. */
export type NotedJob = {
  readonly state: string;
  readonly reason: string;
  readonly detail: string;
  readonly signal: string;
  readonly nodeId: string;
  readonly cancelledBy?: string | undefined;
  readonly exitCode?: number | null | undefined;
  readonly spec?: HintSpec | null | undefined;
  readonly attempts: readonly NotedAttempt[];
  /** The result of `attemptNotes`, from a server that left out the spec and the attempts. */
  readonly attemptNotes?: { readonly notes: readonly Note[] } | undefined;
};

type NotedAttempt = AttemptEnding & { readonly number: number };

const KILLED = "did not exit within its grace period (--grace), and was killed with SIGKILL";

const NOT_REPEATED =
  "a second start without a sandbox could repeat its work; to allow that, set retries or on_lost: rerun";

/** All notes of a finished job. Every command and client that reports on a job calls this. */
export function jobNotes(
  job: NotedJob,
  hasLocalFile: (path: string) => boolean = () => false,
): readonly Note[] {
  const outcome = outcomeText(job);
  const notes = job.attemptNotes?.notes ?? attemptNotes(job);
  const hint = notes.find(
    ({ kind, localFile }) => kind === "hint" && (localFile === "" || hasLocalFile(localFile)),
  );
  return [
    ...(outcome === "" ? [] : [note("outcome", outcome)]),
    ...notes.filter((one) => one.kind !== "hint" || one === hint),
  ];
}

/** The notes that depend on the spec and the attempts. Hints are alternatives, best first. */
export function attemptNotes(job: NotedJob): Note[] {
  const { attempts, spec, reason } = job;
  const tries = attempts.filter((attempt) => !wasDeclined(attempt));
  const last = tries.at(-1);
  if (last === undefined) return [];
  const notes: Note[] = [];
  if (tries.length > 1) {
    notes.push(note("restart", `was restarted, and ended with attempt ${last.number}`));
  }
  // The exit code of a cancelled job is 143 in any case.
  if (last.end === "cancelled" && job.signal === "SIGKILL") notes.push(note("outcome", KILLED));
  if (reason === "interrupted") return [...notes, note("hint", NOT_REPEATED)];
  const hints = spec ? notFoundHints({ ...job, spec, driver: last.driver }) : [];
  return [...notes, ...hints.map((hint) => ({ kind: "hint", ...hint }))];
}

/** Describes how a job finished if its exit code does not; otherwise empty. */
export function outcomeText(job: NotedJob): string {
  const { state, reason, detail, signal, nodeId } = job;
  const why = detail === "" ? "" : `: ${detail}`;
  if (state === "completed") return why && `completed${why}`;
  // The exit comes first, because the detail may be only its consequence, such as a missing file.
  if (reason === "exit-code") return why && `failed with ${exitText(job.exitCode)}; ${detail}`;
  const bySignal = reason === "signal" || reason === "killed";
  if (bySignal && signal !== "") return `was terminated by ${signal}${why}`;
  if (reason === "skipped") return `was skipped${why}`;
  if (state === "cancelled") return `was ${cancellerText(job)}${why}`;
  return `${state}${nodeId && ` on ${nodeId}`} (${reason || "failed"})${why}`;
}

/** Names the user, unless nl cancelled the job. */
export const cancellerText = ({ cancelledBy }: Pick<NotedJob, "cancelledBy">): string =>
  cancelledBy ? `cancelled by ${cancelledBy.replace(/^user\//, "")}` : "cancelled";

const SHELL_EXITS: ReadonlyMap<NotedJob["exitCode"], string> = new Map([
  [126, " (command not executable)"],
  [127, " (command not found)"],
]);

export const exitText = (code: NotedJob["exitCode"]): string =>
  `exit code ${code ?? "unknown"}${SHELL_EXITS.get(code) ?? ""}`;

/** The note as a sentence about `subject`. */
export const noteSentence = (subject: string, { kind, text }: Note): string =>
  kind === "hint" ? `hint: ${text}` : `${subject} ${text}`;

const note = (kind: string, text: string): Note => ({ kind, text, localFile: "" });
