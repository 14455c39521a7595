import type { UnixMillis } from "../../model/ids.ts";
import type { Message, ReportedJob } from "../../platform/notifier.ts";

export const sampleJob = (change: Partial<ReportedJob> = {}): ReportedJob => ({
  id: "0123456789ab",
  name: "nightly",
  state: "failed",
  reason: "exit-code",
  by: "user/alice",
  exitCode: 1,
  node: "n1",
  detail: "",
  submittedAt: 0 as UnixMillis,
  finishedAt: null,
  scheduled: null,
  flow: null,
  parameters: {},
  flowState: null,
  failedElements: [],
  secrets: [],
  ...change,
});

export const sampleMessage = (to: string, change: Partial<Message> = {}): Message => ({
  to,
  event: "jobs.ended",
  secret: null,
  cluster: "dev",
  jobs: [sampleJob()],
  alerts: [],
  ...change,
});
