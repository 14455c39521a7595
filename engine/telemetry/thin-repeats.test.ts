import { expect, test } from "bun:test";
import { thinRepeats } from "./thin-repeats.ts";

function thinned() {
  const lines: object[] = [];
  const time = { millis: 0 };
  const logger = thinRepeats(
    { log: (_level, message, fields) => void lines.push({ message, ...fields }) },
    { monotonicMillis: () => time.millis },
  );
  return { logger, lines, time };
}

test("a warning that occurs twice a second for a day takes 19 lines", () => {
  const { logger, lines, time } = thinned();

  for (; time.millis < 86_400_000; time.millis += 500) {
    logger.log("warn", "not registered", { tries: time.millis });
  }

  expect(lines).toHaveLength(19);
  expect(lines.at(-1)).toMatchObject({ message: "not registered", occurrences: 2 ** 17 });
});

test("a warning is written at once if it has another subject, or returns after a pause", () => {
  const { logger, lines, time } = thinned();
  for (let i = 0; i < 5; i++) logger.log("warn", "node lost", { node: "n1" });
  lines.length = 0;

  logger.log("warn", "node lost", { node: "n2" });
  time.millis += 3_600_000;
  logger.log("warn", "node lost", { node: "n1" });

  expect(lines).toMatchObject([{ node: "n2" }, { node: "n1" }]);
});
