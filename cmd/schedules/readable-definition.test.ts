import { expect, test } from "bun:test";
import type { Schedule as Listed } from "../../engine/client/client.ts";
import { specToMessage } from "../../engine/model/wire/spec-message.ts";
import { specWith } from "../../engine/state/testing/test-cluster.ts";
import { Schedule } from "../../proto/gen/nl/v1/schedules.ts";
import { readableDefinition } from "./readable-definition.ts";

const STEP = { here: "/srv", artifacts: ["*.csv"], resumes: true };

function exported(fields: object): string {
  const jobs = [{ name: "a", spec: specToMessage(specWith(STEP)) }];
  const definition = {
    name: "s",
    cron: "@daily",
    timezone: "UTC",
    overlap: "skip",
    jobs,
    ...fields,
  };
  const schedule: Listed = Schedule.fromPartial({ definition });
  return JSON.stringify(readableDefinition("s", schedule, "export"));
}

test("an export keeps the patterns of a stored step, and omits what has no effect", () => {
  const text = exported({ accept: "former-warning,quiet-need" });

  expect(text).toContain('"artifacts":["*.csv"]');
  expect(text).toContain('"accept":["quiet-need"]');
  expect(text).not.toContain("resumes");
  expect(exported({ accept: "former-warning" })).not.toContain("accept");
});

test("an export omits resumes from the text of a schedule with parameters", () => {
  const fields = { parameters: [], defaults: { resumes: true }, jobs: { a: STEP } };

  const text = exported({ source: JSON.stringify({ fields, numbers: {}, templates: {} }) });

  expect(text).toContain('"jobs":{"a":{"here":"/srv","artifacts":["*.csv"]}}');
  expect(text).not.toContain("resumes");
});
