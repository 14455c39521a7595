import { afterAll, beforeAll, expect, test } from "bun:test";
import { newJobId } from "../../../engine/api/testing/live-cluster.ts";
import { Repository } from "../../apply/testing/repository.ts";

/** A task writes its variable ROW and its index. It fails if FAILS is `all` or has that index. */

let repository: Repository;
beforeAll(async () => {
  repository = await Repository.start();
  const { tasks } = repository;
  tasks.runMillis = null;
  tasks.onStart = ({ attemptId, spec: { env } }) => {
    const { ROW = "", FAILS = "", NL_ARRAY_INDEX: index = "" } = env;
    const code = FAILS === "all" || (index !== "" && FAILS.includes(index)) ? 3 : 0;
    queueMicrotask(() => {
      tasks.write(attemptId, `${ROW}${index}\n`);
      tasks.exit(attemptId, code);
    });
  };
});
afterAll(() => repository.stop());

async function nl(line: string, stdin = "") {
  const printed: Uint8Array[] = [];
  const write = async (bytes: Uint8Array) => void printed.push(bytes);
  const ran = await repository.nl(line.split(" "), {
    target: () => ({ write, truncate: () => false }),
    stdin,
    async *inputLines() {
      yield* stdin.split("\n");
    },
  });
  const lines = `${ran.out}${Buffer.concat(printed)}`.split("\n").filter(Boolean);
  return { ...ran, lines, rows: lines.map((one) => one.split("| ").at(-1)) };
}

const line = (name: string, env: object, more = {}) =>
  JSON.stringify({ name, run: "work", env: { ROW: name, ...env }, ...more });

const submit = (label: string, ...lines: string[]) =>
  nl(`submit --jsonl -l ${label} --wait`, lines.join("\n"));

test("a repaired batch has completed, and has each row once, in the order of submission", async () => {
  const first = await submit("b=1", line("a", {}), line("b", { FAILS: "all" }), line("c", {}));
  const repair = await nl("rerun --failed -l b=1 -e FAILS= -e ROW=fixed");

  const waited = await nl("wait - -o jsonl", `${repair.out}${first.lines[0]}`);

  expect([first.code, waited.code]).toEqual([8, 0]);
  expect(waited.lines.map((one) => JSON.parse(one).name).sort()).toEqual(["a", "b"]);
  expect((await nl("wait -l b=1")).code).toBe(0);
  expect((await nl("logs -l b=1")).rows).toEqual(["a", "fixed", "c"]);
  expect((await nl("rerun --state failed -l b=1")).lines).toEqual([]);
  expect((await nl("rerun --state failed")).lines).toEqual([]);
  expect((await nl(`wait ${first.lines[1]}`)).code).toBe(3);
  expect((await nl("logs -l b=1 --state failed")).rows).toEqual(["b"]);
  expect((await nl("logs -l b=1 --all")).rows).toEqual(["fixed", "c", "b", "a"]);
  expect((await nl("ps -q --all -l b=1")).lines).toHaveLength(4);
  expect((await nl("rm --yes -l b=1")).lines).toHaveLength(4);
});

test("only a rerun that matches the filter replaces a job, even if a later one does not", async () => {
  const [id] = (await submit("b=2", line("a", { FAILS: "all" }))).lines;

  await nl(`rerun ${id} -e FAILS= --set labels.b=other --wait`);
  const unmatched = await nl("wait -l b=2");
  await nl(`rerun ${id} -e FAILS= --wait`);
  await nl(`rerun ${id} --set labels.b=other --wait`);

  expect([unmatched.code, (await nl("wait -l b=2")).code]).toEqual([3, 0]);
});

test("an array counts by element", async () => {
  const [id] = (await submit("b=3", line("e", { FAILS: "13" }, { array: { count: 4 } }))).lines;

  await nl(`rerun ${id}/1 -e FAILS= -e ROW=fixed --wait`);
  const partly = await nl("wait -l b=3");
  const rest = await nl("rerun --state failed -l b=3 -e FAILS= -e ROW=later --wait");
  const repaired = await nl("wait -l b=3");

  expect([partly.code, rest.lines.length, repaired.code]).toEqual([8, 1, 0]);
  expect(repaired.out + repaired.err).not.toContain("failed");
  expect((await nl("logs -l b=3")).rows).toEqual(["e0", "fixed1", "e2", "later3"]);
  expect((await nl("rerun --state failed -l b=3")).lines).toEqual([]);
  await nl("rerun -l b=3 -e ROW=again --wait");
  expect((await nl("logs -l b=3")).rows).toEqual(["again0", "again1", "again2", "again3"]);
  expect((await nl("ps -q --all -l b=3")).lines).toHaveLength(4);
});

test("--failed repeats an element once, also if its own rerun has failed", async () => {
  const [id] = (await submit("b=6", line("e", { FAILS: "all" }, { array: { count: 2 } }))).lines;
  await nl(`rerun ${id}/1 --wait`);

  await nl("rerun --failed -l b=6 -e FAILS= -e ROW=fixed --wait");

  const { rows } = await nl("logs -l b=6 --state completed");
  expect(rows).toEqual(["fixed0", "fixed1"]);
});

test("nl dlq retry repeats an element once, also if its own rerun has failed", async () => {
  const [id] = (await submit("b=7", line("e", { FAILS: "all" }, { array: { count: 2 } }))).lines;
  await nl(`rerun ${id}/1 --wait`);

  const retried = await nl("dlq retry -l b=7");
  await nl("wait -l b=7");

  expect(retried.lines).toHaveLength(1);
});

test("nl logs prints the earlier output until a rerun has started", async () => {
  const array = line("e", { FAILS: "1" }, { array: { count: 2 } });
  await submit("b=5", line("a", { FAILS: "all" }), array, line("z", {}));
  await nl("rerun --failed -l b=5 -e ROW=again --wait");

  await nl("rerun --failed -l b=5 --set require.absent=yes");
  const pending = await nl("logs -l b=5");
  await nl("cancel --yes -l b=5");
  const cancelled = await nl("logs -l b=5");

  for (const { rows, err } of [pending, cancelled]) {
    expect(rows).toEqual(["again", "e0", "again1", "z"]);
    expect(err.match(/has a newer run/g)).toHaveLength(2);
  }
});

test("a changed rerun of a job with streamed input needs new input", async () => {
  await nl("run -i --name load -e FAILS=all -- work");

  const empty = await nl("rerun load -e FAILS=");
  const stored = await nl("rerun load -e FAILS= --set stdin=rows --wait");

  expect([empty.code, stored.code]).toEqual([4, 0]);
  expect(empty.err).toContain("its input was streamed");
});

test.each([
  [["-l", "b=none", ""], "the destination is empty"],
  [["absent:", ""], "the destination is empty"],
  [["-l", "b=none", ":out"], "no destination"],
  [["-l", "b=none", "./at-12:00"], "no jobs match"],
])("nl cp %j fails: %s", async (words, message) => {
  expect((await repository.nl(["cp", ...words])).err).toContain(message);
});

test("an element that never ran keeps its array from counting as repaired", async () => {
  const array = { count: 3, max_parallel: 1, max_failures: 1 };
  const [id] = (await submit("b=4", line("e", { FAILS: "0" }, { array }))).lines;

  await nl(`rerun ${id}/0 -e FAILS= --wait`);
  const partly = await nl("wait -l b=4");
  await nl("rerun --failed -l b=4 -e FAILS= --wait");

  expect([partly.code, (await nl("wait -l b=4")).code]).toEqual([8, 0]);
});

test("the rerun of a step counts for its flow, whose id nl wait reads from standard input", async () => {
  const file = "jobs: {a: {run: a}, b: {run: b, env: {FAILS: all}}}";
  const flow = (await repository.nl(["flow", "run", "-", "--wait"], { stdin: file })).out.trim();
  const failed = await nl("wait -", flow);

  await nl(`rerun --flow ${flow} --state failed -e FAILS=`);

  expect([failed.code, (await nl("wait -", flow)).code]).toEqual([8, 0]);
  expect((await nl(`rerun --flow ${flow} --state failed`)).lines).toEqual([]);
});

test("an idempotency key gives each line its own id, once", async () => {
  const twice = [line("same", {}), line("same", {})].join("\n");

  const first = await nl("submit --jsonl --idempotency-key may", twice);
  const again = await nl("submit --jsonl --idempotency-key may", twice);
  const changed = await nl("submit --jsonl --idempotency-key may", line("other", {}));
  const withId = await nl("submit --jsonl --idempotency-key k", '{"run":"a","id":"0123456789ab"}');

  expect(new Set(first.lines).size).toBe(2);
  expect(again).toMatchObject({ code: 0, lines: first.lines });
  expect([changed.code, withId.code]).toEqual([1, 1]);
  expect(withId.err).toContain("line 1: id: cannot be used with --idempotency-key");
});

test.each([true, false])(
  "a key is repeated with another input than the first (unread: %p)",
  async (first) => {
    const words = (verb: string) => `${verb} --idempotency-key in-${first} -- work`.split(" ");
    const one = await repository.nl(words("run -d"), { inIsUnread: first });

    const again = await repository.nl(words("run -d"), { inIsUnread: !first });
    const submitted = await repository.nl(words("submit"));

    expect([one.code, again.out, submitted.out]).toEqual([0, one.out, one.out]);
    await repository.call(async (client) => {
      const found = await client.getJob(one.out.trim());
      expect(found.ok && found.value.job?.spec?.lacksInput).toBe(first);
    });
  },
);

test.each([
  ["--wait", true, true],
  ["--wait", false, false],
  ["--wait --stdin /dev/null", true, false],
  ["-q", true, true],
  ["-q", false, false],
  ["--array 1-2", true, false],
])("after submit %s with an unread input (%p), reads fail: %p", async (flags, inIsUnread, fail) => {
  const { out } = await repository.nl(`submit ${flags} -- work`.split(" "), { inIsUnread });

  await repository.call(async (client) => {
    const found = await client.getJob(out.trim());
    expect(found.ok && found.value.job?.spec?.lacksInput).toBe(fail);
  });
});

test.each([
  ["set -u; while read x; do echo $x; done", 2],
  ["while IFS= read -r x; do echo $x | gzip; done", 2],
  ["while read x; do echo $x; done <list", 0],
  ["ls | while read x; do echo $x; done", 0],
  ["coproc ls; while read -r -u $COPROC x; do echo $x; done", 0],
  ["ls | load --from=/dev/stdin", 0],
])("with an unread input, the script %j exits with %d", async (script, code) => {
  const ran = await repository.nl(["run", "-d", "--", "sh", "-c", script], { inIsUnread: true });

  expect([ran.code, ran.err.includes("while read")]).toEqual([code, code !== 0]);
});

test("with an unread input, the argument of an entrypoint is no program", async () => {
  const words = "submit --image tool --entrypoint tool -- sort".split(" ");

  expect((await repository.nl(words, { inIsUnread: true })).code).toBe(0);
});

const SCRIPTS = {
  "load.sh": "#!/bin/sh\n# Usage: ls | load.sh\nset -e\nwhile read -r x; do echo $x; done\n",
  "list.sh": "while read -r x; do echo $x; done <list\n",
  "either.sh": 'if [ "$1" = - ]; then while read -r x; do echo $x; done; fi\n',
};

test.each([
  ["sh", true],
  ["/bin/bash -es one", true],
  ["python3 - one", true],
  ["perl -ne print", true],
  ["psql -h db shop", true],
  ["sqlite3 shop.db", true],
  ["sort -u", true],
  ["load --from=/dev/stdin", true],
  ["sh -e ./load.sh", true],
  ["./load.sh", true],
  ["bash --version", false],
  ["python3 -u train", false],
  ["python3 -m http.server", false],
  ["perl -ne print file", false],
  ["psql shop -Atc select", false],
  ["mysql --execute=select", false],
  ["sqlite3 shop.db vacuum", false],
  ["sort -u file", false],
  ["ssh host uptime", false],
  ["sh ./list.sh", false],
  ["sh ./either.sh", false],
  ["wc ./load.sh", false],
])("with an unread input, %j is rejected: %p", async (command, isRejected) => {
  const directory = repository.write("scripts", SCRIPTS);
  const words = ["submit", "--upload", directory, "--", ...command.split(" ")];

  const [unread, empty] = [
    await repository.nl(words, { inIsUnread: true }),
    await repository.nl(words, { inIsUnread: false }),
  ];

  expect([unread.code, empty.code]).toEqual([isRejected ? 2 : 0, 0]);
  expect(unread.err.includes("would get no input")).toBe(isRejected);
});

test.each([
  ['[ -n "$DRY_RUN" ] || rm old', {}, true],
  ["echo \"it's\" ${DRY_RUN:-0} 'so'", {}, true],
  ["echo $DRY_RUN", { env: { DRY_RUN: "" } }, false],
  ["DRY_RUN=0; echo $DRY_RUN", {}, false],
  ["for DRY_RUN in 0 1; do echo $DRY_RUN; done", {}, false],
  [". ./settings; echo $DRY_RUN", {}, false],
  ["ssh host 'echo $DRY_RUN'", {}, false],
  ['ssh host "echo \\$DRY_RUN"', {}, false],
  ["purge # ignores $DRY_RUN", {}, false],
  [undefined, { command: ["nice", "bash", "-c", "echo $DRY_RUN"] }, true],
  [undefined, { command: ["ssh", "host", "echo $DRY_RUN"] }, false],
  [undefined, { command: ["docker", "exec", "db", "sh", "-c", "echo $DRY_RUN"] }, false],
  [undefined, { command: ["jq", "-n", "--arg", "DRY_RUN", "1", "$DRY_RUN"] }, false],
  ["echo $UNSET $USER $PATH $NL_JOB_ID # $EMPTY", {}, false],
])("a file with here and the script %j, %j is rejected: %p", async (run, more, isRejected) => {
  const env = { DRY_RUN: "1", EMPTY: "", USER: "ci", PATH: "/bin", NL_JOB_ID: "outer" };
  const job = { here: "/", run, ...more };
  const start = (line: string, file: object) =>
    repository.nl(line.split(" "), { env, stdin: JSON.stringify(file) });

  const alone = await start("submit -f -", job);
  const step = await start("flow run -", { name: "purge", jobs: { job } });

  expect(alone.err.includes("env -u DRY_RUN")).toBe(isRejected);
  expect(step.err.includes("env -u DRY_RUN")).toBe(isRejected);
  expect([alone.code, step.code]).toEqual(isRejected ? [2, 2] : [0, 0]);
});

test("following a filter includes the jobs that have finished", async () => {
  await submit("b=follow", line("a", {}));

  expect((await nl("logs -f -l b=follow")).rows).toEqual(["a"]);
  expect((await nl("logs -f -l b=follow --state running")).rows).toEqual([]);
});

test("following an array includes the elements that have finished", async () => {
  const [id] = (await submit("b=followed", line("e", {}, { array: { count: 3 } }))).lines;

  expect((await nl(`logs -f ${id}`)).rows.sort()).toEqual(["e0", "e1", "e2"]);
});

test("a rerun of an unfinished job is rejected until it is cancelled", async () => {
  const [id = ""] = (await nl("submit -q --require disk=none -- true")).lines;
  const client = await repository.client("ci");

  const early = await nl(`rerun ${id}`);
  const request = { jobId: id, newJobId: newJobId(), spec: null, onlyFailed: false };
  const called = await client.rerunJob(request);
  await nl(`cancel ${id}`);
  const late = await nl(`rerun ${id}`);

  expect(early).toMatchObject({ code: 4, lines: [], err: expect.stringContaining("nl cancel") });
  expect(called).toMatchObject({ error: { code: "wrong_state" } });
  expect(late.code).toBe(0);
});

test("an earlier job is not rerun while its rerun is unfinished, but that request can be repeated", async () => {
  const [id = ""] = (await submit("b=old", line("old", { FAILS: "all" }))).lines;
  const [first = ""] = (await nl(`rerun ${id} --set require.disk=none -q`)).lines;
  const client = await repository.client("ci");

  const early = [await nl(`rerun ${id}`), await nl(`rerun ${id} --failed`)];
  const request = { jobId: id, newJobId: newJobId(), spec: null, onlyFailed: false };
  await nl(`cancel ${first}`);
  const late = [await client.rerunJob(request), await client.rerunJob(request)];

  for (const one of early)
    expect(one).toMatchObject({ code: 4, err: expect.stringContaining(`job ${first} has not`) });
  expect(late.map((one) => one.ok && one.value.existed)).toEqual([false, true]);
});

test("reruns with different work run next to each other", async () => {
  const [id = ""] = (await submit("b=sweep", line("sweep", {}))).lines;
  const rerun = (rate: number) => nl(`rerun ${id} -e RATE=${rate} --set require.disk=none -q`);

  const reruns = [await rerun(1), await rerun(2), await rerun(2)];
  await nl(`cancel ${reruns.flatMap(({ lines }) => lines).join(" ")} --yes`);

  expect(reruns.map(({ code }) => code)).toEqual([0, 0, 4]);
});

test("--failed leaves out the elements that a rerun is repeating", async () => {
  const failing = line("rest", { FAILS: "all" }, { array: { count: 3 } });
  const [id = ""] = (await submit("b=rest", failing)).lines;
  const rerun = (words: string) => nl(`rerun ${words} --set require.disk=none -q`);

  const [one, rest] = [await rerun(`${id}/0`), await rerun(`${id} --failed`)];
  const again = await rerun(`${id} --failed`);
  const found = await (await repository.client("ci")).getJob(rest.lines[0] ?? "");
  await nl(`cancel ${[...one.lines, ...rest.lines, ...again.lines].join(" ")} --yes`);

  expect(found.ok && found.value.job?.spec?.array?.only).toEqual([1, 2]);
  expect(again).toMatchObject({ code: 4, err: expect.stringContaining("has not finished") });
});

test("a flow is not rerun while it or its rerun is unfinished", async () => {
  const flow = { name: "slow", jobs: { x: { run: "work", require: { disk: "none" } } } };
  const [id] = (await nl("flow run - -q", JSON.stringify(flow))).lines;

  const own = await nl(`rerun ${id}`);
  await nl(`cancel ${id} --yes`);
  const first = await nl(`rerun ${id} -q`);
  const second = await nl(`rerun ${id}`);
  await nl("cancel slow --yes");

  expect([own.code, first.code, second.code]).toEqual([4, 0, 4]);
  expect(second.err).toContain(`nl cancel ${first.lines[0]}`);
});

test("an array is not rerun while the rerun of one of its elements is unfinished", async () => {
  const [id] = (await submit("b=twice", line("twice", {}, { array: { count: 2 } }))).lines;
  const [part] = (await nl(`rerun ${id}/0 --set require.disk=none -q`)).lines;

  const whole = await nl("rerun twice");
  await nl(`cancel ${part}`);

  expect(whole).toMatchObject({ code: 4, err: expect.stringContaining(`nl cancel ${part}`) });
});

const step = (more = {}) => ({ run: "work", env: { ROW: "row" }, result: "r.json", ...more });

async function runFlow(name: string): Promise<readonly string[]> {
  await nl(
    "flow run - --wait",
    JSON.stringify({ name, jobs: { x: step(), y: step({ after: "x" }) } }),
  );
  return (await nl(`flow show ${name} -q`)).lines;
}

test("only an id or a state chooses the result of a step that is out of date", async () => {
  const [, y] = await runFlow("stale");
  await nl("rerun stale --only x --wait");
  const isRejected = async (words: string) =>
    /^error: step y is out of date/m.test((await nl(`result ${words}`)).err);

  for (const words of ["stale --name y", "--flow stale y", "--flow stale", "--name y"])
    expect([words, await isRejected(words)]).toEqual([words, true]);
  for (const words of [`${y}`, "stale --name x", "--flow stale --state completed"])
    expect([words, await isRejected(words)]).toEqual([words, false]);
});

test("redirected logs fail if a step has been deleted", async () => {
  const [, y] = await runFlow("partial");
  await nl(`rm --yes ${y}`);

  expect(await nl("logs partial")).toMatchObject({ code: 8, rows: ["row"] });
  expect((await nl("logs partial --name x")).code).toBe(0);
  expect((await nl("logs partial --state failed")).code).toBe(0);
});

test("redirected logs fail if an element has been deleted", async () => {
  const [id] = (await submit("b=gap", line("gap", {}, { array: { count: 2 } }))).lines;
  const [rerun] = (await nl(`rerun ${id}/0 --wait -q`)).lines;
  await nl(`rm --yes ${id}`);

  expect(await nl("logs gap")).toMatchObject({ code: 8, rows: ["gap0"] });
  expect((await nl(`logs ${rerun}`)).code).toBe(0);
});

test("the dry run of a job's rerun starts nothing, and is rejected if the rerun would be", async () => {
  const [id] = (await submit("b=dry", line("dry", {}))).lines;
  const dryRun = (flags: string) => nl(`rerun dry --dry-run ${flags}`);

  expect(await dryRun("--wait")).toMatchObject({ code: 0, lines: [`${id} would run again`] });
  expect(await dryRun("--failed")).toMatchObject({ code: 4, lines: [] });
  expect(await dryRun("--set retrys=1")).toMatchObject({ code: 2, lines: [] });
  expect((await dryRun("--current")).code).not.toBe(0);
  expect((await nl("ps -q --all -l b=dry")).lines).toEqual([`${id}`]);
});

test("the hint for a completed flow repeats that flow, and not a newer one of its name", async () => {
  const flow = (ROW: string) =>
    JSON.stringify({ name: "align", jobs: { one: { run: "work", env: { ROW } } } });
  const [older] = (await nl("flow run --wait -", flow("older"))).lines;
  await nl("flow run --wait -", flow("newer"));

  const { err } = await nl(`rerun ${older} --failed`);
  await nl(`${/hint: .*: nl (.*)/.exec(err)?.[1]} --wait`);

  expect((await nl("logs align")).rows).toEqual(["older"]);
});

test("the confirmation of a selection names the other users whose jobs it has", async () => {
  const waiting = (name: string) => ["submit", "--require=gpu", "--name", name, "--", "work"];
  await repository.nl(waiting("shared-1"));
  await repository.nl(waiting("shared-2"), { user: "ann" });

  const [mixed, own] = [await nl("cancel --name shared-*"), await nl("cancel --name shared-1")];

  expect(mixed.err).toContain("cancel 2 jobs (1 of ann),");
  expect(own.err).toContain("cancel 1 job,");
});
