import { expect, test } from "bun:test";
import { bunLogger } from "./bun-platform.ts";

test("logs one readable line on a terminal, whatever the text contains", () => {
  const lines: string[] = [];
  const write = (line: string) => void lines.push(line);
  const logger = bunLogger({ level: () => "info", write, fields: {}, isTerminal: true });

  logger.log("info", "serving", { node: "n1", address: "10.0.0.1:7171" });
  logger.log("warn", "a\nb\r\u001b[2J", { name: "x y\n" });

  expect(lines[0]).toMatch(/^\d\d:\d\d:\d\d INFO {2}serving node=n1 address=10.0.0.1:7171\n$/);
  expect(lines[1]).toMatch(/^[ -~]+ name="x y\\n"\n$/);
});
