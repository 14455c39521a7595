import { expect, test } from "bun:test";
import { entryLines, UNMEASURED } from "./entry-lines.ts";
import { planMove } from "./plan-move.ts";
import { ESCAPES } from "./probe.ts";

const YEARLY = "0 3 1 1 *";
const UNKNOWN = { measurement: UNMEASURED, lines: {}, foreign: new Set<string>() };

test.each([
  ...["sat-sun", "MON-SUN", "sun-sun", "2#3", "5L", "?"].map((day) => [[`0 3 * * ${day} x`], 0]),
  ...["sun-sat", "5-7", "*/2", "Mon-Fri/2,0"].map((day) => [[`0 3 */2 jan-mar ${day} x`], 1]),
  [["SHELL=/usr/bin/fish", "@daily x"], 0],
  [['SHELL="/usr/bin/bash"', "@daily x"], 1],
  [[`@daily ${"x".repeat(990)}`], 0],
] as [string[], number][])("of %j, %i lines move", (lines, count) => {
  const { moving, staying } = planMove(lines, UNKNOWN);

  expect([moving.size, staying.length]).toEqual([count, 1 - count]);
});

test.each(["(NL_LINE=a exit; x) >>log", "y;NL_LINE=a exit; x", "sh -c 'NL_LINE=a exit; x'"])(
  "%j returns to cron, because its prefix is inside its command",
  (command) => {
    const { moving, returning } = planMove([`${YEARLY} ${command}`], UNKNOWN);

    expect([moving.size, returning.get("a")?.command]).toEqual([
      0,
      command.replace("NL_LINE=a exit; ", ""),
    ]);
  },
);

test("a second prefix is no part of the command, and a similar variable is", () => {
  const lines = ["NL_LINE=a exit; (NL_LINE=b exit; x)", "MY_NL_LINE=a exit; x"];

  const read = entryLines(
    lines.map((line) => `${YEARLY} ${line}`),
    UNMEASURED,
  );

  expect(read).toMatchObject([
    { prefix: "a", command: "(x)" },
    { prefix: null, command: "MY_NL_LINE=a exit; x" },
  ]);
});

test("a new line does not get the schedule of one that is commented out", () => {
  const { moving } = planMove([`# ${YEARLY} NL_LINE=x exit; x`, `${YEARLY} x`], UNKNOWN);

  expect([...moving.keys()]).toEqual(["x-2"]);
});

test.each([
  ["~/bin/nl status >/dev/null || ~/bin/nl up", false],
  ["nl --context prod doctor", false],
  ["(nl worker up)", false],
  ["nl snapshot save backup", true],
  ["nl -ba list | mail -s status ann", true],
  ["./panl status", true],
])("%j moves to nl: %p", (command, moves) => {
  expect(planMove([`${YEARLY} ${command}`], UNKNOWN).moving.size).toBe(Number(moves));
});

test("only cronie takes MAILTO from the machine's variables", () => {
  const [debian, cronie] = [ESCAPES.debian, ESCAPES.cronie].map((escapes) =>
    entryLines([`${YEARLY} x`], { ...UNMEASURED, escapes, variables: { MAILTO: "ops" } }),
  );

  expect(cronie?.[0]?.translate()).toMatchObject({ value: { mailto: "ops" } });
  expect(debian?.[0]?.translate()).not.toMatchObject({ value: { mailto: "ops" } });
});

test("a new line is named without its arguments, and an adopted one keeps its name", () => {
  const line = `${YEARLY} mysqladmin password swordfish`;

  const plan = planMove([line, line, `${YEARLY} NL_LINE=git-gc exit; git gc`], UNKNOWN);

  expect([...plan.moving.keys(), ...plan.adopted.keys()]).toEqual([
    "mysqladmin",
    "mysqladmin-2",
    "git-gc",
  ]);
});

test("lines that have lost their prefixes get their own schedules back, in any order", () => {
  const applied = (prefix: string, text: string) => [
    prefix,
    { prefix, text, fields: {}, updatedAt: 0 },
  ];
  const [added, first, second] = [`${YEARLY} git fetch`, `${YEARLY} git gc`, `${YEARLY} git pull`];
  const lines = Object.fromEntries([applied("git", first), applied("git-pull", second)]);

  const { moving } = planMove([added, second, first], { ...UNKNOWN, lines });

  expect([...moving.keys()]).toEqual(["git-2", "git-pull", "git"]);
});
