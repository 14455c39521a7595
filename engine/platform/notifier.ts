import type { Notify } from "../model/job-spec.ts";
import type { RunChanges } from "../model/notes/run-changes.ts";
import type { Mask } from "../model/notifications/mask-values.ts";
import type {
  EndedJob,
  NodeAlert,
  ScheduleAlert,
} from "../model/notifications/notification-subject.ts";

/** One request to a receiver. */
export type Message = Pick<Notify, "to" | "format" | "stderr" | "output"> & {
  readonly event:
    | "jobs.ended"
    | "schedules.alerted"
    | "approvals.requested"
    | "nodes.alerted"
    | "test";
  /** The signing secret, as the cluster stores it; null = the target has none. */
  readonly secret: SealedSecret | null;
  /** The secret that `to` names. */
  readonly urlSecret?: SealedSecret | null;
  readonly cluster: string;
  readonly jobs: readonly ReportedJob[];
  readonly alerts: readonly Dated<ScheduleAlert>[];
  /** Only for `nodes.alerted`, and in an email. */
  readonly nodes?: readonly Dated<NodeAlert>[];
  /** Only in the summary of a storm of emails: the titles of the topics that had their own. */
  readonly alreadyReported?: readonly string[];
  /** Only in an email to a Unix account: the principal whose account it is. */
  readonly accountOf?: string;
  /** Only for a test: the time for which its caller waits. */
  readonly timeoutMillis?: number;
};

/** `day` is the date of the run that began the alert, or else the date on which it began. */
type Dated<Alert> = Alert & { readonly day: string };

export type ReportedAlert = Dated<ScheduleAlert | NodeAlert>;

export type TargetSecrets = Pick<Message, "secret" | "urlSecret">;

export type SealedSecret = {
  readonly name: string;
  readonly sealed: string;
  readonly sealedBy: string;
};

type ReportedRun = {
  readonly empty: boolean;
  readonly cursorHeld: boolean;
  readonly remarks: readonly {
    readonly kind: string;
    readonly step?: string | undefined;
    readonly message: string;
    readonly remedy: string;
  }[];
};

/** A finished job, with what is known about its flow and elements when the message is sent. */
export type ReportedJob = EndedJob & {
  /** Null outside a flow, and if the flow's record has expired. */
  readonly flowState: string | null;
  /** For a failed job of a schedule, when the message is sent. */
  readonly runChanges?: RunChanges | undefined;
  /** For a job of a scheduled run that is empty or has remarks, when the message is sent. */
  readonly run?: ReportedRun | undefined;
  /** The first few failed elements of an array. */
  readonly failedElements: readonly FailedElement[];
  /** The secrets to mask. Null if one was changed or removed since the job received it. */
  readonly secrets: readonly SealedSecret[] | null;
};

export type FailedElement = Pick<EndedJob, "id" | "reason" | "exitCode" | "node" | "detail"> & {
  readonly index: number;
  readonly item: string | null;
};

export type DeliveryError = {
  /** One clause. It never has the URL, which may contain a token, or the receiver's response. */
  readonly problem: string;
  /** The receiver rejected this message, and would do so again. */
  readonly isPermanent: boolean;
  /** The receiver's `Retry-After`; 0 if it sent none. */
  readonly retryAfterMillis: number;
  /** The mail server rejected the content of this message, and may accept others. */
  readonly isAboutContent?: boolean;
  /** The mail server did not respond to the message, and may still deliver it. */
  readonly isUnconfirmed?: boolean;
  /** The mail server's reply, as one line of text. Only administrators may read it. */
  readonly reply?: string;
  /** The end of the command's standard error, for a test. It may contain the node's credentials. */
  readonly stderr?: string;
};

export const temporaryError = (problem: string): DeliveryError => ({
  problem,
  isPermanent: false,
  retryAfterMillis: 0,
});

/** Sends notifications outside the cluster. A success has no error, and its HTTP or SMTP status. */
export interface Notifier {
  send(message: Message, done: (error: DeliveryError | null, status?: number) => void): void;
}

export type ExcerptRequest = {
  readonly jobId: string;
  /** The output is read only if the job still belongs to this user. */
  readonly owner: string;
  readonly lines: number;
  readonly includesStdout: boolean;
  /** Hides the values of the job's secrets. */
  readonly mask: Mask;
};
