import { expect, test } from "bun:test";
import { withBootLine } from "./boot-line.ts";

const OWN_LINES = "MAILTO=me\n\n0 3 * * * backup # nl\n";

test("a directory has one boot line, and removing it restores the crontab", () => {
  const first = withBootLine(OWN_LINES, "/a", "old");
  const second = withBootLine(withBootLine(first, "/b", "other"), "/a", "nl --label=50%");

  expect(second).toMatch(/# nl\n@reboot other # nl \w+\n@reboot nl --label=50\\% # nl \w+\n$/);
  expect(withBootLine(withBootLine(second, "/a", null), "/b", null)).toBe(OWN_LINES);
});
