import { expect, test } from "bun:test";
import { parse } from "yaml";
import { toYaml } from "../../lib/text/to-yaml.ts";
import { forDisplay } from "./for-display.ts";

test("a page gets no direction override, and its definition keeps its meaning", () => {
  const definition = { run: "a\u202eb", env: { "A\u202e": "1" } };

  const job = forDisplay({ attempts: [{ detail: "a\u202eb", exitCode: null }], definition });

  expect(job.attempts).toEqual([{ detail: "a�b", exitCode: null }]);
  expect(toYaml(job.definition)).not.toContain("\u202e");
  expect(parse(toYaml(job.definition))).toEqual(definition);
});
