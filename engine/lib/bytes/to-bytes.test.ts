import { expect, test } from "bun:test";
import { Command } from "../../../proto/gen/nl/v1/command.ts";
import { toBytes } from "./to-bytes.ts";

const raiseTo = (featureLevel: number) =>
  Command.fromPartial({
    level: 1,
    at: 7,
    principal: "user/a:admin",
    kind: { $case: "raiseFeatureLevel", value: { featureLevel } },
  });

test("a failed encoding leaves nothing in the next message", () => {
  expect(() => toBytes(Command, raiseTo(-1))).toThrow();

  expect(Command.decode(toBytes(Command, raiseTo(2)))).toEqual(raiseTo(2));
});

test("returned bytes do not change afterwards", () => {
  const first = toBytes(Command, raiseTo(2));
  const before = Buffer.from(first);

  toBytes(Command, raiseTo(3));

  expect(Buffer.from(first)).toEqual(before);
});
