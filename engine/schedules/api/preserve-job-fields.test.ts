import { expect, test } from "bun:test";
import { ScheduleDefinition } from "../../../proto/gen/nl/v1/schedules.ts";
import { plainSpec } from "../../documents/jobs/plain-spec.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import type { Schedule } from "../state/schedule.ts";
import { preserveJobFields } from "./preserve-job-fields.ts";

test.each([
  [11, true, true],
  [11, false, false],
  [12, false, undefined],
])("after an edit by a client of level %d, resumes: %p is %p", (clientLevel, resumes, expected) => {
  const spec = { ...plainSpec(["true"]), here: "/data" };
  const jobs: Schedule["jobs"] = [
    { name: "a", spec: encodeSpec({ ...spec, resumes }), secrets: [] },
  ];
  const sent = ScheduleDefinition.fromPartial({ jobs: [{ name: "a", spec: specToMessage(spec) }] });

  const edited = preserveJobFields(sent, { jobs }, clientLevel);

  expect(edited.ok && edited.value.jobs[0]?.spec?.resumes).toBe(expected);
});

test.each(["process", "control-group"] as const)(
  "an edit by a client that does not know kill_mode keeps %s",
  (killMode) => {
    const spec = { ...plainSpec(["true"]), here: "/data" };
    const jobs = [{ name: "a", spec: encodeSpec({ ...spec, killMode }), secrets: [] }];
    const sent = { jobs: [{ name: "a", spec: specToMessage(spec) }] };

    const edited = preserveJobFields(ScheduleDefinition.fromPartial(sent), { jobs }, 13);

    const expected = specToMessage({ ...spec, killMode }).killMode;
    expect(edited.ok && edited.value.jobs[0]?.spec?.killMode).toBe(expected);
  },
);

test.each([
  [8, { output: 5 }, "an option of notify"],
  [8, {}, null],
  [14, { output: 5 }, null],
])("a client of level %d that omits %j of notify is rejected for %p", (level, options, cause) => {
  const target = { to: "command", when: "failure", secret: "" } as const;
  const spec = { ...plainSpec(["true"]), notify: [target] };
  const stored = { ...spec, notify: [{ ...target, ...options }] };
  const jobs = [{ name: "a", spec: encodeSpec(stored), secrets: [] }];
  const sent = ScheduleDefinition.fromPartial({ jobs: [{ name: "a", spec: specToMessage(spec) }] });

  const edited = preserveJobFields(sent, { jobs }, level);

  expect(edited.ok ? null : edited.error.message).toEqual(cause && expect.stringContaining(cause));
});
