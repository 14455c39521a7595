import type { BackfillTimeRecord } from "../../records/firing-record.ts";
import { counted } from "../view/format.ts";
import { runDate } from "../view/runs/run-text.ts";
import { openQuestion, type Question } from "./parts/confirm.tsx";
import { problemMessage, request } from "./request.ts";
import { timeIn } from "./times.ts";
import { toasts } from "./toasts.ts";

/** The changes of a schedule. Each question and each notice has its facts from the server. */

type Effects = { readonly effects?: readonly { readonly message: string }[] };

type Preview = Effects & {
  readonly times: readonly BackfillTimeRecord[];
  /** Absent from a server of 1.6.0, which can lead while the cluster is upgraded. */
  readonly notes?: readonly string[];
};

type WantedBackfill = {
  readonly name: string;
  readonly timezone: string;
  readonly body: object;
  readonly key: string;
  readonly command: string;
};

const ALL_DONE = 'every time of this range has succeeded: to repeat them, choose "run again"';
const CHANGED = { run: "triggered", pause: "paused", resume: "resumed" } as const;

/** Calls `onDone` once the cluster has answered, which may be after a question. */
export async function changeSchedule(
  name: string,
  change: keyof typeof CHANGED,
  onDone: () => void,
): Promise<void> {
  const path = pathOf(name);
  const send = async (query = ""): Promise<void> => {
    const answer = await request<Effects>("POST", `${path}/${change}${query}`);
    onDone();
    if (!answer.ok) return toasts.show(problemMessage(answer.error), "error");
    const effects = messagesOf(answer.value);
    const text = [`${name} ${CHANGED[change]}`, ...effects].join("; ");
    toasts.show(text, effects.length > 0 ? "warn" : "ok");
  };
  if (change !== "resume") return send();
  const found = await request<{ startsOnResume?: string; timezone: string }>("GET", path);
  if (!found.ok) return toasts.show(problemMessage(found.error), "error");
  const { startsOnResume, timezone } = found.value;
  if (startsOnResume === undefined) return send();
  openQuestion.set({
    title: `Resume ${name}?`,
    facts: [
      `It was paused at its time ${timeIn(timezone, startsOnResume)}. That run can start now, or stay missed.`,
    ],
    command: `nl schedule resume ${name} --catch-up`,
    verb: "Resume and start it",
    onYes: () => void send(),
    alternative: {
      command: `nl schedule resume ${name} --no-catch-up`,
      verb: "Resume without it",
      onYes: () => void send("?noCatchUp=true"),
    },
  });
}

/** Shows a dry run, and starts the backfill if the user confirms. Resolves to an error, or to "". */
export async function previewBackfill(
  { name, timezone, body, key, command }: WantedBackfill,
  onStarted: () => void,
): Promise<string> {
  const path = `${pathOf(name)}/backfill`;
  const preview = await request<Preview>("POST", path, { body: { ...body, dryRun: true } });
  if (!preview.ok) return problemMessage(preview.error);
  const { times, notes = [] } = preview.value;
  const dates = times
    .filter(({ skip }) => !skip)
    .map(({ at }) => runDate(Date.parse(at), timezone));
  const skipped = times.length - dates.length;
  const warnings = [...notes, ...messagesOf(preview.value)];
  if (dates.length === 0) return [ALL_DONE, ...warnings].join("; ");
  const start = async (): Promise<void> => {
    const answer = await request("POST", path, { body, key });
    onStarted();
    if (answer.ok) toasts.show(`Backfill of ${name} started`, "ok");
    else toasts.show(problemMessage(answer.error), "error");
  };
  openQuestion.set({
    title: `Start ${counted(dates.length, "run")} of ${name}?`,
    facts: [
      dates.length === 1 ? `For ${dates[0]}.` : `From ${dates[0]} to ${dates.at(-1)}.`,
      ...(skipped === 0 ? [] : [`Already succeeded, and skipped: ${counted(skipped, "run")}.`]),
      ...warnings.map((text) => `Note: ${text}.`),
    ],
    command,
    verb: "Start backfill",
    onYes: () => void start(),
  });
  return "";
}

export function cancelBackfill(name: string, onDone: () => void): Question {
  const cancel = async (): Promise<void> => {
    const answer = await request("DELETE", `${pathOf(name)}/backfill`);
    onDone();
    if (answer.ok) toasts.show(`Backfill of ${name} cancelled`, "ok");
    else toasts.show(problemMessage(answer.error), "error");
  };
  return {
    title: `Cancel the backfill of ${name}?`,
    facts: ["It starts no more runs, and its unfinished runs are cancelled."],
    command: `nl schedule backfill ${name} --cancel`,
    verb: "Cancel backfill",
    onYes: () => void cancel(),
  };
}

const pathOf = (name: string): string => `/v1/schedules/${encodeURIComponent(name)}`;

const messagesOf = ({ effects = [] }: Effects): readonly string[] => [
  ...new Set(effects.map(({ message }) => message)),
];
