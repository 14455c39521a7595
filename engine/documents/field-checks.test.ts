import { expect, test } from "bun:test";
import { commandLints } from "./command-lints.ts";
import { fieldErrors } from "./field-checks.ts";

type Job = Readonly<Record<string, unknown>>;

const namesOf = (job: Job): readonly string[] =>
  [...fieldErrors({ parameters: [{ name: "day" }], ...job }), ...commandLints(job)].map(
    ({ name, path }) => `${name} ${path.join(".")}`,
  );

const optional = (job: string): object => ({ job, when: "not_failed" });

/** Each row is a job that fails the check, and the nearest correct jobs, which pass. */
test.each<[string, Job, readonly Job[]]>([
  ["empty-notify notify", { notify: null }, [{ notify: ["mailto:a@b.c"] }, { notify: "none" }]],
  [
    "approval-result result",
    { approve: "Go?", result: "r" },
    [
      { approve: "Go?" },
      { result: "r" },
      { approve: "Go?", result: "r", command: ["ask"] },
      { defaults: { run: "ask" }, jobs: { a: { approve: "Go?", result: "r" } } },
    ],
  ],
  ["common-exit-code empty_on_exit", { empty_on_exit: 2 }, [{ empty_on_exit: 3 }]],
  [
    "not-failed-alone jobs.b.after",
    { jobs: { a: {}, b: { after: [optional("a")] } } },
    [
      { jobs: { b: { after: ["x", optional("a")] } } },
      { jobs: { b: { after: ["x", "a"].map(optional) } } },
      { jobs: { b: { after: [optional("a")], array: { items_from: "x" } } } },
    ],
  ],
  ["unexpanded-text approve", { approve: "Load $DAY?" }, [{ approve: `Pay $5 on \${day}?` }]],
  ["unexpanded-text artifacts", { artifacts: ["$DAY.csv"] }, [{ artifacts: ["*.csv"] }]],
  [
    "unexpanded-text command",
    { command: ["ls", "~/a"] },
    [
      { command: ["ls", "a~", "~a"] },
      { command: ["tr", "~", ","] },
      { command: ["bash", "-lc", "~/bin/load"] },
      { command: ["sh", "-ce", "echo $NL_JOB_ID"] },
      { command: ["bash", "-Eeuc", "echo $NL_JOB_ID"] },
      { command: ["ssh", "db", "~/bin/load"] },
      { entrypoint: ["sh", "-c"], command: ["~/bin/load"] },
    ],
  ],
  [
    "unexpanded-text command",
    { command: ["rsync", "-a", "data", "--backup-dir=old/`date +%F`"] },
    [
      { command: ["sh", "-c", "backups/$(date +%F)/verify"] },
      { command: ["rsync", "--old-args", "me@db:dumps/$(date +%F).sql", "."] },
      { command: ["sbatch", "--wrap", "load $(date +%F)"] },
      { command: ["make", "OUT=$(date)"] },
      { command: ["make", "OUT=$$(date +%F).tgz"] },
      { command: ["sudo", "-i", "touch", "$(date +%F).done"] },
      { command: ["perl", "-e", "print`date +%F`"] },
      { command: ["sed", "s/@DAY@/$(date +%F)/", "load.in"] },
      { command: ["psql", "--set=column=`date`"] },
    ],
  ],
  ["detached-command run", { run: "setsid -f work" }, [{ run: "setsid -w work" }]],
])("%s is reported for a mistake, and not for its neighbours", (name, wrong, correct) => {
  expect(namesOf(wrong)).toEqual([name]);
  expect(correct.flatMap((job) => namesOf(job))).toEqual([]);
});

test.each([
  ...["~", "~/out", "/usr/bin:~/bin", "--out=~/a", "$B", "bin$PATH", "dump_$DATE.sql"],
  ...["Bearer $TOKEN", `db://u:\${PASSWORD}@h`, "$base/out", `\${token}`],
])("the value %s of a variable stays text", (A) => {
  expect(namesOf({ env: { A } })).toEqual(["unexpanded-text env.A"]);
});

test.each<Job>([
  ...["pa$word", "Pa$SW0RD", "pa$$WORD", "$ecret", "$2b$10$N9QO8", "$argon2id$v=19", "a~/b"]
    .concat(["backup@db:~/dumps", '{"$gt": 1}', "{print $NF}", "$ORIGIN/lib", `Hello \${name}`])
    .map((A) => ({ env: { A } })),
  { env: { NL_A: "$B", PS4: "+ $LINENO", GIT_SSH_COMMAND: "ssh -i $KEY", CSV_SEP: "~" } },
  { env: { A: "$B" }, run: 'sh -c "$A"' },
  { env: { A: "~/a" }, entrypoint: ["/bin/sh", "start"], empty_on_exit: 197 },
])("%j is meant as it is written", (job) => {
  expect(namesOf(job)).toEqual([]);
});

test("a name in lower case is not quoted, because it may be part of a password", () => {
  const sentences = fieldErrors({ env: { A: "$HOME", B: "$ecret/1" } }).map((one) => one.sentence);

  expect(sentences[0]).toStartWith("$HOME stays text");
  expect(sentences[1]).toStartWith("a name after $ stays text");
});

test("a step follows its own accept, and that of its defaults and its schedule", () => {
  const [wrong, accept] = [{ notify: [] }, ["empty-notify"]];
  const schedules = {
    outer: { accept, jobs: { a: wrong } },
    shared: { defaults: { accept }, jobs: { a: wrong } },
    own: { jobs: { a: { ...wrong, accept }, b: wrong } },
  };

  expect(namesOf({ schedules })).toEqual(["empty-notify schedules.own.jobs.b.notify"]);
});
