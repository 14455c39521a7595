import { expect, test } from "bun:test";
import { scheduleName } from "./schedule-name.ts";

// Under another name, a repeated import would add a second schedule for the same work.
test.each([
  ["MODE=full; backup.sh", "MODE-full"],
  ["A=1 B=/x/y && backup.sh", "A-1"],
  ["MODE=full backup.sh", "backup"],
  ["export MODE=full; backup.sh", "backup"],
])("`%s` is named %s, as in 1.1.0", (line, name) => {
  expect(scheduleName(line, {})).toBe(name);
});
