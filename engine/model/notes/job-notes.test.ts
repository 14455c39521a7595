import { expect, test } from "bun:test";
import { attemptNotes, jobNotes, type NotedJob, noteSentence } from "./job-notes.ts";
import type { HintSpec } from "./not-found-hints.ts";
import { NoteGroups } from "./note-groups.ts";

const SPEC: HintSpec = { command: ["x"], artifacts: [], image: "", upload: "", here: "" };
const attempt = (number: number, driver = "docker", state = "exited") => ({
  number,
  driver,
  state,
  end: driver === "" ? "drained" : "exited",
  startedAt: driver === "" ? 0 : 1,
});
const COMPLETED: NotedJob = {
  state: "completed",
  reason: "",
  detail: "",
  signal: "",
  nodeId: "n2",
  exitCode: 0,
  spec: SPEC,
  attempts: [attempt(1)],
};
const NOT_FOUND = { state: "failed", reason: "exit-code", exitCode: 127 };
const notFound = (command: string[], spec: Partial<HintSpec> = {}): Partial<NotedJob> => ({
  ...NOT_FOUND,
  spec: { ...SPEC, command, ...spec },
});

const sentences = (job: NotedJob): string[] =>
  jobNotes(job, (path) => ["LICENSE", "/home/ann/dump.sh"].includes(path)).map((note) =>
    noteSentence("a", note),
  );

test.each<[Partial<NotedJob>, string]>([
  [{ detail: "a child was killed" }, "a completed: a child was killed"],
  [{ state: "failed", reason: "signal", signal: "SIGBUS" }, "a was terminated by SIGBUS"],
  [{ attempts: [attempt(1), attempt(2)] }, "a was restarted, and ended with attempt 2"],
  [{ attempts: [{ ...attempt(1), end: "drained" }, attempt(2)] }, "a was restarted"],
  [notFound(["ls -l | wc"]), "nl run -- sh -c LINE"],
  [notFound(["job.yaml"]), "-f FILE"],
  [notFound(["job.sbatch"]), "-f FILE"],
  [notFound(["LICENSE"]), "./LICENSE"],
  [notFound(["./build.sh", "all"]), "--upload ."],
  [notFound(["python3", "-V"]), "--image NAME"],
  [notFound(["/home/ann/dump.sh"]), "/home/ann/dump.sh exists, but a sandbox"],
  [notFound(["sh", "-ec", "/home/ann/dump.sh all"]), "use --here"],
  [notFound(["/home/ann/typo.sh"]), "--image NAME"],
  [{ signal: "SIGKILL", attempts: [{ ...attempt(1), end: "cancelled" }] }, "killed with SIGKILL"],
])("a job has the same note with and without its spec and attempts: %#", (change, text) => {
  const job = { ...COMPLETED, ...change };
  const brief = { ...job, spec: null, attempts: [], attemptNotes: { notes: attemptNotes(job) } };

  expect(sentences(job)).toEqual([expect.stringContaining(text)]);
  expect(sentences(brief)).toEqual(sentences(job));
});

test.each<[string, Partial<NotedJob>]>([
  ["a plain success", {}],
  ["a plain exit code", { ...NOT_FOUND, exitCode: 2 }],
  ["a recalled attempt", { attempts: [attempt(1, ""), attempt(2)] }],
  ["an attempt that a drain declined", { attempts: [attempt(1, "", "declined"), attempt(2)] }],
  ["a job with here", { attempts: [attempt(1, "plain")], spec: { ...SPEC, here: "/a" } }],
  ["a program that a named image lacks", notFound(["python3"], { image: "busybox" })],
  ["a program that the node lacks", { ...NOT_FOUND, attempts: [attempt(1, "bubblewrap")] }],
])("there is no note for %s", (_, change) => {
  expect(sentences({ ...COMPLETED, ...change })).toEqual([]);
});

test("a rare note is not hidden by a frequent one, and a hint is given once", () => {
  const groups = new NoteGroups();
  const add = (id: number, change: Partial<NotedJob>) =>
    groups.add(`j${id}`, jobNotes({ ...COMPLETED, ...change }));

  const first = Array.from({ length: 10 }, (_, id) => add(id, { detail: `peak ${id}.5 MiB` }));
  const rare = add(10, { detail: "a file is missing" });
  const hints = [add(11, notFound(["a.yaml"])), add(12, notFound(["b.yaml"]))];

  expect([first.flat().length, hints.flat().length]).toEqual([3, 1]);
  expect(rare).toEqual(["j10 completed: a file is missing"]);
  expect(groups.remainder()).toEqual(["j3 completed: peak 3.5 MiB (and 6 similar)"]);
});

test("notes that all differ are counted beyond a limit", () => {
  const groups = new NoteGroups();

  const listed = Array.from({ length: 1_000 }, (_, id) =>
    groups.add("a", jobNotes({ ...COMPLETED, detail: "x".repeat(id + 1) })),
  ).flat();

  expect(listed).toHaveLength(103);
  expect(groups.remainder()).toEqual([expect.stringMatching(/\(and 896 other notes\)$/)]);
});
