import { expect, test } from "bun:test";
import { asSchedules } from "./as-schedules.ts";
import { readCrontab } from "./read-crontab.ts";
import { runHere } from "./run-here.ts";

const importer = { name: "alice", home: "/home/alice", machine: "desk" };

test.each([
  ["/tmp/crontab", "@daily true", false, "/home/alice"],
  ["/tmp/crontab", "HOME=/srv\n@daily true", false, "/srv"],
  ["/etc/crontab", "@daily alice true", true, "/home/alice"],
  ["/etc/crontab", "@daily bob true", true, undefined],
  ["/var/spool/cron/crontabs/bob", "@daily true", false, undefined],
])("only the importer's own entries get here: %s, %s", (path, text, hasUsers, here) => {
  const items = readCrontab({ file: path, text, hasUsers, timezone: "UTC" });

  const entries = runHere(items, { path, importer }).filter((item) => item.kind === "entry");

  expect(entries.map(({ fields }) => fields["here"])).toEqual([here]);
});

test("an entry with here gets no warning about a relative path", () => {
  const path = "/tmp/crontab";
  const items = readCrontab({ file: path, text: "@daily ./a", hasUsers: false, timezone: "UTC" });

  const imported = asSchedules(runHere(items, { path, importer }), (fields) => fields);

  expect(imported).toMatchObject({ rejected: [], warnings: [] });
});
