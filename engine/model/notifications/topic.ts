import type { EndedJob, NodeAlert, ScheduleAlert, Subject } from "./notification-subject.ts";

/** What one email is about. Jobs outside schedules and flows share a topic by their name. */
export type Topic = {
  readonly noun: "schedule" | "flow" | "job" | "node";
  /** Differs between any two topics. */
  readonly key: string;
  /** For people: `etl`, `flow deploy` or `node n2`. */
  readonly title: string;
};

export const topicOf = (subject: Subject): Topic =>
  "alert" in subject ? topicOfAlert(subject.alert) : topicOfJob(subject.job);

export const topicOfAlert = (alert: ScheduleAlert | NodeAlert): Topic =>
  "node" in alert
    ? topic("node", alert.node, `node ${alert.node}`)
    : topic("schedule", alert.schedule);

export function topicOfJob({ scheduled, flow, name }: EndedJob): Topic {
  if (scheduled !== null) return topic("schedule", scheduled.schedule);
  if (flow !== null) return topic("flow", flow.id, `flow ${flow.name || flow.id}`);
  return topic("job", name || "job");
}

const topic = (noun: Topic["noun"], id: string, title = id): Topic => ({
  noun,
  key: `${noun}/${id}`,
  title,
});
