import { expect, test } from "bun:test";
import { runInProcess } from "./testing/run-in-process.ts";

const errorOf = (line: string): Promise<string> =>
  runInProcess(line.split(" ")).then(
    ({ err }) => err,
    ({ hint }: { readonly hint: string }) => hint,
  );

test.each([
  ["user add ann", "nl certs issue"],
  ["schedule rerun etl", "nl rerun NAME"],
  ["schedule logs etl", "nl logs NAME"],
  ["flow logs etl", "nl logs NAME"],
  ["schedule rename a b", "history stays"],
  ["schedule mv a b", "--previous-result"],
  ["schedule rename a b", "nl schedule pause OLD"],
  ["submit --at 23:00 -- true", "nl schedule add NAME --at 23:00 --timezone"],
  ["run --at 23:00 -- true", "nl schedule add NAME --at 23:00 --timezone"],
  ["schedule set etl --cron @daily", "nl schedule edit NAME"],
  ["delete -f etl.yaml", "nl schedule rm NAME"],
  ["diff -f etl.yaml", "nl apply --dry-run"],
  ["node restart n1", "nl cluster restart"],
  ["undrain --all", "host name"],
  ["schedule transfer a bea", "--take-over"],
  ["worker up --data /nonexistent", "nl login 'LINK'"],
  ["priority abcd 100", "nl cancel ID"],
  ["rerun abcd --priority 100", "--set priority="],
  ["flow skip etl load", `change it to run: "true"`],
  ["flow rerun etl --skip load", `change it to run: "true"`],
  ["schedule add a --every 2w -- true", "14d"],
  ["schedule import - -o csv", "@csv"],
  ["schedule import - -o crontab", "would lose"],
  ["schedule export a --crontab", "would lose"],
  ["up --folder /srv/team", "NL_FOLDER="],
  ["up --notify-host example.com", "NL_NOTIFY_HOST"],
  ["logs --grep text", "| grep"],
  ["flow ls --state failed", "nl ps --state failed"],
  ["schedule history etl --state failed", "| grep failed"],
  ["apply -f a.yaml -p a=b", "nl help projects"],
])("nl %s names a way that works", async (line, hint) => {
  expect(await errorOf(line)).toContain(hint);
});

test("a secret that is given as an argument is not printed", async () => {
  const error = await errorOf("secret set db swordfish");

  expect(error).toContain("| nl secret set");
  expect(error).not.toContain("swordfish");
});

async function validated(fields: object): Promise<string> {
  const file = JSON.stringify({ schedules: { s: { cron: "@daily", ...fields } } });
  const { out, err } = await runInProcess(["validate", "--lint", "-"], file);
  return out + err;
}

test.each([{ run: "true" }, { jobs: { a: { run: "true" } } }])(
  "a condition outside alert is directed there, next to %j",
  async (fields) => {
    expect(await validated({ ...fields, done_by: "07:00" })).toContain("alert: {done_by:");
  },
);

test.each([
  [{ command: ["/usr/bin/setsid", "./load.sh", "-w"] }, true],
  [{ run: "cd app && exec setsid ./load.sh" }, true],
  [{ command: ["bash", "-c", "setsid ./load.sh"] }, true],
  [{ run: "setsid --wait ./load.sh" }, false],
  [{ run: "setsid -fw ./load.sh" }, false],
  [{ run: "setsid ./server & ./load.sh" }, false],
  [{ run: "man setsid | head" }, false],
])("setsid in %j can hide the exit code: %p", async (fields, isHidden) => {
  expect((await validated(fields)).includes("use setsid --wait")).toBe(isHidden);
});

test.each([
  [{ run: "dump", artifacts: ["$NL_SCHEDULED_DATE.sql"] }, true],
  [{ run: "dump", artifacts: ["*.sql", "Main$Inner.class"] }, false],
])("a variable in the artifacts of %j stays text: %p", async (fields, isText) => {
  expect((await validated(fields)).includes("stays text")).toBe(isText);
});
