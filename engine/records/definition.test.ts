import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { JobSpec as SpecMessage } from "../../proto/gen/nl/v1/spec.ts";
import { parseJobSpec } from "../documents/jobs/parse-job-spec.ts";
import { specToMessage } from "../model/wire/spec-message.ts";
import { definitionOf } from "./definition.ts";

/** Converts a job file to a message and back. */
function again(document: object): unknown {
  const first = parseJobSpec(document);
  if (!first.ok) throw new Error(`${first.error.field} ${first.error.message}`);
  const message = SpecMessage.decode(SpecMessage.encode(specToMessage(first.value)).finish());
  const second = parseJobSpec(definitionOf(message));
  expect(second).toEqual(first);
  return definitionOf(message);
}

describe("definitionOf", () => {
  test("returns the original job file, without defaults", () => {
    const document = {
      name: "nightly",
      run: "make report",
      image: "alpine:3",
      env: { A: "1" },
      resources: { cpu: 0.25, memory: "1Gi" },
      timeout: "90m",
      retries: { count: 3, not_on_exit: [2] },
      priority: 0,
      files: { "/work/a": "text", "/work/b": { base64: "/w==", executable: true } },
      volumes: ["data:/data:ro"],
      secrets: ["token:API_TOKEN"],
      require: ["disk=ssd"],
      placement: "spread",
      result: "out/summary.json",
      notify: ["command", { to: "https://hooks.example.com/x", when: "any", secret: "hook" }],
      after: ["0123456789ab", { job: "0123456789ac", when: "any" }],
      array: { count: 200, max_parallel: 20 },
      concurrency: "deploy",
    };

    expect(again(document)).toEqual(document);
  });

  test("round-trips arbitrary numeric values", async () => {
    const millis = fc.integer({ min: 1_000, max: 86_400_000 }).map((value) => `${value}ms`);
    const document = fc.record({
      command: fc.array(fc.constantFrom("a", "sh", "-ec", "x y", ""), {
        minLength: 1,
        maxLength: 3,
      }),
      timeout: millis,
      kill_grace: fc.integer({ min: 0, max: 60_000 }).map((value) => `${value}ms`),
      output_keep: fc.integer({ min: 2_048, max: 1_000_000 }),
      tmp: fc.integer({ min: 1_048_576, max: 9_999_999 }),
      stdin: fc.uint8Array({ maxLength: 9 }).map((bytes) => ({
        base64: Buffer.from(bytes).toString("base64"),
      })),
      entrypoint: fc.constantFrom([], [""], ["/init"]),
    });
    await fc.assert(
      fc.property(
        document.filter(({ command }) => command[0] !== ""),
        (one) => {
          again(one);
        },
      ),
    );
  });

  test("a redacted definition is rejected on submission", () => {
    const hidden = { run: "true", env: { TOKEN: "(hidden)" } };

    expect(parseJobSpec(hidden)).toMatchObject({ ok: false, error: { field: "env.TOKEN" } });
  });
});
