import { expect, test } from "bun:test";
import { parseJobSpec } from "./parse-job-spec.ts";

const parse = (options: object) =>
  parseJobSpec({ run: "true", notify: { to: "command", ...options } });

test.each([
  [{}, {}],
  [{ stderr: false }, {}],
  [{ stderr: true }, { stderr: 10 }],
  [{ stderr: 50 }, { stderr: 50 }],
  [{ format: "teams" }, { format: "teams" }],
  [{ output: true }, { output: 10 }],
  [{ to: "none" }, { to: "none" }],
  [{ to: "secret:chat" }, { to: "secret:chat" }],
  [{ to: "mailto:a+b@example.com" }, { to: "mailto:a+b@example.com" }],
])("notify with %j is stored as %j", (options, stored) => {
  const spec = parse(options);
  if (!spec.ok) throw new Error(spec.error.message);

  expect(spec.value.notify).toEqual([{ to: "command", when: "failure", secret: "", ...stored }]);
});

test.each([
  [{ to: "none", when: "success" }, "notify"],
  [{ stderr: 51 }, "notify.stderr"],
  [{ stderr: -1 }, "notify.stderr"],
  [{ stderr: "all" }, "notify.stderr"],
  [{ format: "irc" }, "notify.format"],
  [{ output: 51 }, "notify.output"],
  [{ output: 1, stderr: 1 }, "notify.stderr"],
  [{ to: "secret:" }, "notify"],
  [{ to: "mailto:a@example.org,b@example.com" }, "notify"],
  [{ to: "mailto:a%example.org@example.com" }, "notify"],
  [{ to: "mailto:a@example.com?bcc=b" }, "notify"],
  [{ to: "mailto:a@example.com\n" }, "notify"],
  [{ to: "mailto:a@example.com", format: "slack" }, "notify.format"],
  [{ to: "mailto:a@example.com", secret: "key" }, "notify.secret"],
  [{ format: 1 }, "notify.format"],
])("notify with %j is rejected at %s", (options, field) => {
  expect(parse(options)).toMatchObject({ ok: false, error: { field } });
});

test("none cannot be combined with a receiver", () => {
  expect(parseJobSpec({ run: "true", notify: ["command", "none"] })).toMatchObject({
    error: { message: "cannot combine none with a receiver or an option" },
  });
});

test("an address without mailto: gets it as a hint", () => {
  expect(parse({ to: "ann@example.com" })).toMatchObject({
    error: { suggestion: "notify: mailto:ann@example.com" },
  });
});
