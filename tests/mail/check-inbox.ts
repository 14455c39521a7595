import type { Delivered } from "./mail-world.ts";

/** What a receiver must learn. `state` is a job's, `alert (KIND)` or `resolved (KIND)`. */
export type Expected = {
  readonly to: string;
  /** The schedule or node. */
  readonly name: string;
  readonly state: string;
  readonly at: number;
  readonly job?: { readonly id: string; readonly step: string; readonly day: string };
};

const WINDOW_MILLIS = 600_000;
const NAME = /\b(?:etl|host)\d+\b/g;
const STATE = /\b(?:failed|cancelled|completed)\b|\b(?:alert|resolved) \(\w+\)/g;
const ALERT = /\b(alert|resolved) \((\w+)\)/g;
const DAY = /\d{4}-\d\d-\d\d/g;
const WORST_FIRST = ["failed", "cancelled", "alert", "resolved", "completed"];

/** Whether an email may report a schedule to a receiver that replaces a dead one. */
type IsSubstitute = (mail: Delivered, name: string) => boolean;

/** One sentence for each broken property. */
export function checkInbox(
  inbox: readonly Delivered[],
  expected: readonly Expected[],
  isSubstitute: IsSubstitute,
): string[] {
  const missing = expected.filter((one) => !inbox.some((mail) => reports(mail, one)));
  const receivers = new Set(expected.map(({ to, name }) => `${to} ${name}`));
  return [
    ...missing.map((one) => `never reported: ${JSON.stringify(one)}`),
    ...inbox.flatMap((mail) => {
      const unwanted = found(mail.text, NAME).filter(
        (name) => !receivers.has(`${mail.to} ${name}`) && !isSubstitute(mail, name),
      );
      const problems = [
        ...unwanted.map((name) => `it reports ${name} to ${mail.to}`),
        ...(isSummary(mail) ? checkSummary(mail) : checkSubject(mail)),
        ...checkRate(mail, inbox),
      ];
      return problems.map((problem) => `${problem}: ${mail.subject}\n${mail.text}`);
    }),
  ];
}

export const isSummary = ({ subject }: Delivered): boolean => subject.includes("summary");

function reports(mail: Delivered, { to, name, state, at, job }: Expected): boolean {
  if (mail.to !== to || mail.at < at) return false;
  if (!isSummary(mail) && !mail.text.includes(job?.id ?? state)) return false;
  return (isSummary(mail) ? mail.text.split("\n") : [mail.subject]).some(
    (line) =>
      found(line, NAME).includes(name) &&
      isStated(state, line) &&
      (job === undefined || (line.includes(job.step) && coversDay(line, job.day))),
  );
}

/** An alert that has ended and begun again is stated as active. */
const isStated = (state: string, line: string): boolean =>
  found(line, STATE).some((one) => one === state || one === state.replace("resolved", "alert"));

function coversDay(line: string, day: string): boolean {
  const days = found(line, DAY).sort();
  return days.some((one) => one <= day) && days.some((one) => one >= day);
}

function checkSubject({ subject, text }: Delivered): readonly string[] {
  const names = found(text, NAME);
  // The last words of the line about a flow, and the detail of an alert, are not the state of a job.
  const states = found(text.replaceAll(/(\(\w+\)): .*|^to resume it.*/gm, "$1"), STATE);
  const stated = found(subject, STATE);
  const ended = [
    ...text.matchAll(/\((\w{12})\) (?:failed|cancelled|completed)$|\((\w{12})\) failed:/gm),
  ];
  return [
    names.length !== 1 && "it does not concern one schedule or node",
    names.some((name) => !found(subject, NAME).includes(name)) && "the subject lacks the name",
    found(subject, DAY).length === 0 && "the subject has no day",
    !states.every((state) => isStated(state, subject)) && "the subject lacks a state",
    rank(stated[0]) > Math.min(...states.map(rank)) && "the subject begins with a better state",
    ended.slice(0, 1).some(([, a, b]) => !text.includes(`printed by ${a ?? b}`)) && "no output",
    misstatesAlert(subject, text) && "the subject lacks the last state of an alert",
  ].filter((problem) => problem !== false);
}

function misstatesAlert(subject: string, text: string): boolean {
  const lastStates = (from: string) =>
    Object.fromEntries(from.matchAll(ALERT).map(([, state, kind]) => [kind, state]));
  return !Bun.deepEquals(lastStates(subject), lastStates(text));
}

function checkSummary({ subject, text }: Delivered): readonly string[] {
  const words = new Set(found(text, STATE).map((state) => state.replace(/ .*/, "")));
  return [...words].filter((word) => !subject.includes(word)).map((word) => `it hides "${word}"`);
}

function checkRate(mail: Delivered, inbox: readonly Delivered[]): readonly string[] {
  const earlier = inbox.filter(({ to, at }) => to === mail.to && at < mail.at);
  const within = (millis: number) => earlier.filter(({ at }) => at > mail.at - millis).length;
  const recorded = earlier.filter(({ isRepeated }) => !isRepeated);
  if (recorded.filter(({ at }) => at > mail.at - WINDOW_MILLIS).length > 20) {
    return ["it exceeds the limit"];
  }
  // The leader counts an email from the end of its session.
  return isSummary(mail) && within(WINDOW_MILLIS + 1_000) < 20
    ? ["it is a summary before the limit"]
    : [];
}

const found = (text: string, pattern: RegExp): string[] => [...new Set(text.match(pattern))];

const rank = (state = ""): number => WORST_FIRST.findIndex((word) => state.startsWith(word));
