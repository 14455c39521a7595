import type { UnixMillis } from "../model/ids.ts";

/** One notification: the results of one or more finished jobs. */
export type Message = {
  /** A webhook URL, or `command` for the node's configured command. */
  readonly to: string;
  /** The signing secret, as the cluster stores it; null = unsigned. */
  readonly secret: SealedSecret | null;
  readonly cluster: string;
  readonly jobs: readonly EndedJob[];
};

export type SealedSecret = {
  readonly name: string;
  readonly sealed: string;
  readonly sealedBy: string;
};

/** Enough to know which job it is, and what to do. */
export type EndedJob = {
  readonly id: string;
  readonly name: string;
  readonly state: string;
  readonly reason: string;
  /** The user who submitted the job. */
  readonly by: string;
  readonly exitCode: number | null;
  readonly node: string | null;
  readonly detail: string;
  readonly submittedAt: UnixMillis;
  readonly finishedAt: UnixMillis | null;
};

/** Sends notifications outside the cluster. The result is null on success, or an error message. */
export interface Notifier {
  send(message: Message, done: (problem: string | null) => void): void;
}
