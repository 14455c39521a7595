import { expect, test } from "bun:test";
import { levelOfSpec } from "../../model/job-fields/spec-defaults.ts";
import { parseJobSpec } from "./parse-job-spec.ts";

const parse = (options: object) =>
  parseJobSpec({ run: "true", notify: { to: "command", ...options } });

test.each([
  [{}, {}, 3],
  [{ stderr: false }, {}, 3],
  [{ stderr: true }, { stderr: 10 }, 5],
  [{ stderr: 50 }, { stderr: 50 }, 5],
  [{ format: "teams" }, { format: "teams" }, 5],
])("notify with %j is stored as %j and needs feature level %d", (options, stored, level) => {
  const spec = parse(options);
  if (!spec.ok) throw new Error(spec.error.message);

  expect(spec.value.notify).toEqual([{ to: "command", when: "failure", secret: "", ...stored }]);
  expect(levelOfSpec(spec.value)).toBe(level);
});

test.each([
  [{ stderr: 51 }, "notify.stderr"],
  [{ stderr: -1 }, "notify.stderr"],
  [{ stderr: "all" }, "notify.stderr"],
  [{ format: "irc" }, "notify.format"],
  [{ format: 1 }, "notify.format"],
])("notify with %j is rejected at %s", (options, field) => {
  expect(parse(options)).toMatchObject({ ok: false, error: { field } });
});
