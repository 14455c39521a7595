import { expect, test } from "bun:test";
import { plainSpec } from "../../documents/jobs/plain-spec.ts";
import { withSender } from "./sender.ts";

test.each([
  [{}, false, ""],
  [{}, true, "ann"],
  [{ MAILFROM: "ops@example.com" }, true, "ops@example.com"],
  [{ MAILFROM: "cron-$LOGNAME@${SITE}", SITE: "example.com" }, false, "cron-ann@example.com"],
])("with the variables %j and cronie: %p, the sender is %j", (env, hasCronie, sender) => {
  const spec = withSender({ ...plainSpec(["true"]), env }, "ann", hasCronie);

  expect(spec.env["MAILFROM"]).toBe(sender);
});
