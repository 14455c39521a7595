import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Fault, HistoryEvent, Reply, TaskStart } from "../history.ts";
import { CHECKS, checkHistory, type Violation } from "./check-history.ts";
import { countCoverage } from "./count-coverage.ts";
import {
  act,
  CANCELLED,
  COMPLETED,
  call,
  DAMAGED,
  EVERY_SECOND,
  end,
  exit,
  FLOW_FINISHED,
  failureWithFile,
  fault,
  finished,
  flowWithFiles,
  GAP,
  idle,
  type Lines,
  LOST,
  OK,
  OTHER,
  OVERLOAD,
  output,
  RUN_WITH_FILE,
  RUNNING,
  read,
  readFile,
  readNothing,
  readStale,
  readTrimmed,
  rejected,
  run,
  SECOND,
  SUCCESS,
  start,
  submit,
  submitFragile,
  timed,
  UNEXPLAINED_GAP,
  UNKNOWN,
  view,
} from "./history-lines.ts";

/** Two histories that differ as little as possible. Only `spoiled` breaks a guarantee. */
type Pair = { readonly title: string; readonly sound: Lines[]; readonly spoiled: Lines[] };

const pair = (title: string, sound: Lines[], spoiled: Lines[]): Pair => ({ title, sound, spoiled });

/** A pair that differs in one value. */
const vary = <T>(title: string, [sound, spoiled]: [T, T], build: (value: T) => Lines[]): Pair =>
  pair(title, build(sound), build(spoiled));

/** A pair whose last two parts are swapped. */
const swap = (title: string, before: Lines[], [first, second]: [Lines, Lines]): Pair =>
  pair(title, [...before, first, second], [...before, second, first]);

const UNSAVED = "artifacts: cannot save them: Error: ENOSPC";

const PAIRS: Record<Violation["check"], readonly Pair[]> = {
  submissionsSurvive: [
    pair("an acknowledged job that vanishes", [submit(UNKNOWN)], [submit()]),
    pair("a completed job that never ran", [SUCCESS], [submit(), finished()]),
    vary("a failure without a cause", [2, 0], (code) => [
      submit(),
      run("a", {}, code),
      finished("failed"),
    ]),
    vary("a failure at store-limit while the store has space", [4, 3], (count) => [
      ...flowWithFiles(count),
      ...failureWithFile("(store-limit)"),
      FLOW_FINISHED,
    ]),
    vary("another failure while the store is full", ["(store-limit)", ""], (detail) => [
      ...flowWithFiles(4),
      ...failureWithFile(detail),
      FLOW_FINISHED,
    ]),
    vary("unsaved artifacts while another disk is full", ["n1", "n2"], (node) => [
      fault("fill-disk", node, failureWithFile(UNSAVED).flat()),
    ]),
    vary("another failure while the disk is full", [UNSAVED, ""], (detail) => [
      fault("fill-disk", "n1", failureWithFile(detail).flat()),
    ]),
    pair(
      "unsaved artifacts after the disk was freed",
      [fault("fill-disk", "n1", failureWithFile(UNSAVED).flat())],
      [fault("fill-disk"), ...failureWithFile(UNSAVED)],
    ),
    swap("a failure at store-limit after the files were released", flowWithFiles(4), [
      failureWithFile("(store-limit)").flat(),
      FLOW_FINISHED,
    ]),
    vary<Reply>("a job that is cancelled by nobody", [UNKNOWN, rejected("no_leader")], (reply) => [
      submit(),
      act("cancel", reply),
      finished("cancelled"),
    ]),
    swap(
      "a flow that fails before any fault",
      [submitFragile()],
      [fault("fill-disk"), finished("failed")],
    ),
    vary("a job with once that fails with another node", ["n1", "n2"], (node) => [
      submitFragile(),
      fault("crash", node),
      read(LOST),
      finished("failed"),
    ]),
    ...Object.entries({ "a fault": fault("crash"), "an overload": OVERLOAD }).map(([name, cause]) =>
      vary(`a job with once that fails long after ${name}`, [1, 40], (seconds) => [
        cause,
        idle(seconds),
        submitFragile(),
        read(LOST),
        finished("failed"),
      ]),
    ),
  ],
  idsAreStable: [
    vary("another id for a repeated request", ["j", "k"], (id) => [
      SUCCESS,
      submit({ outcome: "ok", id }),
    ]),
    vary<Reply>("another spec under a used id", [rejected("job_conflict"), OK], (reply) => [
      call({ name: "submit-conflicting", request: "s" }, reply),
    ]),
    vary<TaskStart["repeats"]>("two jobs for one request", ["jobs", "job"], (repeats) => [
      run("a", { repeats }),
      run("b", { repeats, job: "k" }),
    ]),
  ],
  resultsAreFinal: [
    vary("a job whose result changes", ["failed", "cancelled"], (state) => [
      read(view("failed")),
      read(view(state)),
    ]),
    vary("an attempt whose result changes", [1, 2], (exitCode) => [
      read(view("pending", { state: "exited", exitCode: 1 })),
      read(view("pending", { state: "exited", exitCode })),
    ]),
    vary("a late result after the next attempt", [[], [{ cause: "node-lost" }]], (next) => [
      read(view("pending", { state: "lost" }, ...next)),
      read(view("pending", { state: "exited" }, ...next)),
    ]),
  ],
  resultsAreTrue: [
    vary("a failure that is recorded as a success", [0, 1], (code) => [
      run("a", {}, code),
      read(COMPLETED),
    ]),
  ],
  cancellationsHold: [
    vary<Reply>("a cancelled job that completes", [UNKNOWN, OK], (reply) => [
      run("a"),
      act("cancel", reply),
      read(COMPLETED),
    ]),
  ],
  readsAreCurrent: [
    pair("a read that misses a submission", [readNothing(), SUCCESS], [SUCCESS, readNothing()]),
    vary<Reply>(
      "a job that is missing without a removal",
      [OK, rejected("wrong_state")],
      (reply) => [SUCCESS, act("remove", reply), readNothing()],
    ),
    swap("a read that misses a removal", [], [read(CANCELLED), act("remove")]),
    swap("a read that goes back in time", [run("a")], [read(RUNNING), read(COMPLETED)]),
  ],
  staleReadsHaveAge: [
    vary("a stale read that waits for a leader", ["not_found", "no_leader"], (code) => [
      readStale(rejected(code)),
    ]),
    vary("a stale read without an age", [{ ageMillis: 0 }, {}], (age) => [
      readStale({ outcome: "ok", job: RUNNING, ...age }),
    ]),
    vary("a stale read that understates its age", [5_000, 10], (ageMillis) => [
      read(CANCELLED),
      readStale({ outcome: "ok", job: RUNNING, ageMillis }),
    ]),
  ],
  rejectionsHaveNoEffect: [
    vary<Reply>("a rejected job that runs", [UNKNOWN, rejected("no_leader")], (reply) => [
      submit(reply),
      run("a"),
    ]),
    vary<Reply>("a rejected cancellation that works", [UNKNOWN, rejected("no_leader")], (reply) => [
      act("cancel", reply),
      read(CANCELLED),
    ]),
  ],
  attemptsStartOnce: [
    vary("two starts of an attempt", [SECOND, {}], (fields) => [run("a"), run("b", fields)]),
  ],
  attemptsNeverOverlap: [
    swap("overlapping attempts", [start("a")], [end("a"), run("b", SECOND)]),
    vary("a fence that falls", [2, 0], (fence) => [run("a"), run("b", { attempt: 2, fence })]),
  ],
  attemptsHaveReasons: [
    vary("an attempt without a reason", ["retry", ""], (cause) => [
      read(view("running", {}, { cause })),
    ]),
    vary("a task without an attempt", [{}, SECOND], (fields) => [run("a", fields), read(RUNNING)]),
  ],
  finishedMeansStopped: [
    swap(
      "a task that outlives its attempt",
      [start("a")],
      [end("a"), read(view("pending", { state: "lost" }))],
    ),
  ],
  limitsHold: [
    vary("too many tasks of a group", [2, 1], (limit) => [
      start("a", { group: "g", limit }),
      run("b", { ...OTHER, group: "g", limit }),
      end("a"),
    ]),
  ],
  dependenciesHold: [
    swap(
      "a start while a dependency runs",
      [start("a")],
      [end("a"), run("b", { ...OTHER, after: "r" })],
    ),
    vary("a start after a needed run failed", [0, 1], (code) => [
      run("a", {}, code),
      run("b", { ...OTHER, needs: "r" }),
    ]),
    swap(
      "a start before the approval",
      [],
      [call({ name: "approve", request: "r" }), run("a", { needsApproval: true })],
    ),
  ],
  declinedNeverStarted: [
    vary("a declined attempt that ran", ["lost", "declined"], (state) => [
      run("a"),
      read(view("pending", { state })),
    ]),
  ],
  onceMeansOnce: [
    vary<TaskStart["repeats"]>("a second attempt with once", ["job", "once"], (repeats) => [
      run("a", { repeats }),
      run("b", { repeats, ...SECOND }),
    ]),
  ],
  runsStartOnce: [
    vary("a time that runs twice", [2, 1], (second) => [timed(1, "j"), timed(second, "k")]),
    vary("a time that is left out", [2, 3], (second) => [
      EVERY_SECOND,
      timed(1, "j"),
      timed(second, "k"),
    ]),
  ],
  drainedMeansEmpty: [
    swap(
      "a drain that ends too early",
      [start("a")],
      [end("a"), call({ name: "drain", node: "n1" })],
    ),
    swap(
      "a start on a drained node",
      [call({ name: "drain", node: "n1" })],
      [call({ name: "undrain", node: "n1" }), run("a")],
    ),
  ],
  tasksSurviveTheAgent: [
    vary<Fault>("a task that dies with its agent", ["crash", "kill-agent"], (name) => [
      start("a"),
      fault(name),
    ]),
    vary<Lines>("a task that dies on an idle machine", [OVERLOAD, []], (load) => [
      start("a"),
      load,
      read(view("pending", { state: "lost" })),
    ]),
    vary("a task that is killed on a busy machine", ["lease-lost", "signalled"], (end) => [
      start("a"),
      OVERLOAD,
      read(view("pending", { state: "exited", end })),
    ]),
    swap("a task that dies before the fault", [start("a")], [fault("crash"), idle(10)]),
    vary("a task that dies long after the fault", [1, 40], (seconds) => [
      start("a"),
      fault("partition", "n1", idle(10)),
      idle(seconds),
      [{ kind: "beat", task: "a" }],
    ]),
    vary("a task that dies in a short partition", [15, 3], (seconds) => [
      start("a"),
      fault("partition", "n1", idle(seconds)),
    ]),
    vary("a task that dies with another node", ["n1", "n2"], (node) => [
      start("a"),
      fault("crash", node),
    ]),
  ],
  artifactsAreWhole: [
    vary("an artifact with other content", ["written", "other"], (hash) => [
      ...RUN_WITH_FILE,
      readFile({ outcome: "ok", hash }),
    ]),
    vary<Fault>("an artifact that a power cut took", ["damage-copies", "cut-power"], (name) => [
      ...RUN_WITH_FILE,
      fault(name),
      readFile(rejected("not_found")),
    ]),
    vary<Fault>("an artifact that a power cut damaged", ["damage-copies", "cut-power"], (name) => [
      ...RUN_WITH_FILE,
      fault(name),
      readFile(DAMAGED),
    ]),
    pair(
      "a damaged artifact when every holder is back",
      [...RUN_WITH_FILE, fault("partition", "n2", readFile(DAMAGED))],
      [...RUN_WITH_FILE, fault("partition", "n2"), readFile(DAMAGED)],
    ),
    vary("a missing artifact that was not trimmed", [true, false], (isTrimmed) => [
      ...RUN_WITH_FILE,
      readFile(rejected("not_found")),
      readTrimmed(isTrimmed),
    ]),
  ],
  outputIsWhole: [
    vary<Fault>("a gap during a power cut", ["fill-disk", "cut-power"], (name) => [
      run("a"),
      fault(name, "n1", output(GAP)),
    ]),
    vary("other output", ["a 1\n", "a 1\na 1\n"], (text) => [run("a"), output(text)]),
    vary<Fault>("a gap after an upgrade", ["fill-disk", "upgrade"], (name) => [
      run("a"),
      fault(name),
      output(GAP),
    ]),
    pair(
      "a gap that remains when a crashed node is back",
      [run("a"), fault("crash", "n1", output(GAP))],
      [run("a"), fault("crash"), output(GAP)],
    ),
    vary("a gap that the store limit did not cause", ["quota", "corrupt"], (cause) => [
      run("a"),
      output(GAP.replace("]", ` (${cause})]`)),
    ]),
    pair(
      "a gap without a cause after the last upgrade",
      [run("a"), output(UNEXPLAINED_GAP), fault("upgrade", "n2"), readTrimmed(true)],
      [run("a"), fault("upgrade", "n2"), output(UNEXPLAINED_GAP), readTrimmed(true)],
    ),
    vary("a gap without a cause in output that was not trimmed", [true, false], (isTrimmed) => [
      run("a"),
      output(UNEXPLAINED_GAP),
      fault("upgrade", "n2"),
      readTrimmed(isTrimmed),
    ]),
    vary("other output next to a gap", ["a 1\n", "b 1\n"], (text) => [
      run("a"),
      fault("fill-disk"),
      output(text + GAP),
    ]),
    vary("a gap that is not reported", [GAP, ""], (text) => [
      run("a"),
      fault("fill-disk"),
      output(text),
    ]),
    vary("output that has disappeared", ["unreachable", "expired"], (code) => [
      run("a"),
      call({ name: "read-output", job: "j" }, rejected(code)),
    ]),
    vary("a map that omits an item", ["1 2", "1"], (text) => [
      [{ kind: "printed", text, expected: "1 2" }],
    ]),
  ],
  filesAreIntact: [
    vary("a damaged file that is delivered", ["good", "bad"], (hash) => [
      [{ kind: "wrote", file: "f", hash: "good" }],
      [{ kind: "received", file: "f", hash }],
    ]),
  ],
  serversAgree: [
    vary("servers that diverge", ["same", "other"], (hash) => [
      [{ kind: "state", node: "n1", index: 1, hash: "same" }],
      [{ kind: "state", node: "n2", index: 1, hash }],
    ]),
  ],
  agentsStopOnlyForTheirDisk: [
    vary<Fault>("an exit with a sound disk", ["fill-disk", "partition"], (name) => [
      fault(name),
      exit(74, "error: full"),
    ]),
    vary("an exit without a message", ["error: full", ""], (error) => [
      fault("fill-disk"),
      exit(74, error),
    ]),
    vary("an exit for a bug", [74, 70], (code) => [fault("fill-disk"), exit(code, "error: full")]),
  ],
  limitsGiveRetryTimes: [
    vary("a limit without a time to retry", [1_000, 0], (millis) => [
      submit(rejected("overloaded", millis)),
    ]),
    vary("an internal error", ["no_leader", "internal"], (code) => [submit(rejected(code))]),
  ],
};

/** One line each second. */
const toHistory = (parts: readonly Lines[]): readonly HistoryEvent[] =>
  parts.flat().map((event, at) => ({ ...event, atMillis: at * 1_000 }));

describe.each(Object.entries(PAIRS))("%s", (name, pairs) => {
  test.each([...pairs])("detects $title", ({ sound, spoiled }) => {
    const detected = checkHistory(toHistory(spoiled)).map(({ check }): string => check);

    expect(checkHistory(toHistory(sound))).toEqual([]);
    expect(detected).toContain(name);
  });
});

test("a fault explains a task's end although the clients were blocked before it", () => {
  const lines = [idle(1), start("a"), fault("crash")].flat();

  const history = lines.map((event, at) => ({ ...event, atMillis: at < 2 ? 0 : 20_000 }));

  expect(checkHistory(history)).toEqual([]);
});

test("a history in which little happened has too little coverage", () => {
  const required = countCoverage(toHistory([SUCCESS])).filter(({ least }) => least > 0);

  expect(required.length).toBeGreaterThan(10);
  expect(required.filter(({ count, least }) => count >= least)).toEqual([]);
});

test("the README has a row for each guarantee, and names every check", () => {
  const text = (path: string): string => readFileSync(join(import.meta.dir, path), "utf8");
  const [promised = ""] = text("../../../cmd/help/guarantees.md").split(
    "## What is not guaranteed",
  );
  const guarantees = promised.split("\n- ").slice(1);
  const rows = [...text("../README.md").matchAll(/^\| (.+) … \|(.+)\|$/gm)];

  const named = rows.flatMap(
    ([, , checks = ""]) => checks.match(/(?<=`)[a-z]+[A-Z]\w+(?=`)/g) ?? [],
  );
  const beginnings = rows.map(([, beginning = ""]) => beginning);

  expect(guarantees.map((line, at) => line.slice(0, beginnings[at]?.length))).toEqual(beginnings);
  expect(new Set(named)).toEqual(new Set(Object.keys(CHECKS)));
});
