import { expect, test } from "bun:test";
import { scheduleName } from "./schedule-name.ts";

test.each(["KEY=secret; backup.sh", "A=1 B=/x/y && backup.sh"])("%s is named backup", (line) => {
  expect(scheduleName(line, {})).toBe("backup");
});
