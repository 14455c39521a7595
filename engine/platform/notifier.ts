import type { EndedJob } from "../model/notification-subject.ts";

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

/** Sends notifications outside the cluster. The result is null on success, or an error message. */
export interface Notifier {
  send(message: Message, done: (problem: string | null) => void): void;
}
