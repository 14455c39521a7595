import { expect, test } from "bun:test";
import { failWith } from "../model/error-code.ts";
import type { NodeId } from "../model/ids.ts";
import { preferRelay } from "./prefer-relay.ts";

test("a holder that did not respond is skipped for a while, but never as a relay", async () => {
  let nowMillis = 0;
  const dialled: string[] = [];
  const link = preferRelay(
    {
      async read({ nodeId }, { mayRelay }) {
        dialled.push(mayRelay ? `${nodeId} as a relay` : nodeId);
        return failWith("unreachable", "no response");
      },
    },
    { monotonicMillis: () => nowMillis },
  );
  const read = (nodeId: string, mayRelay = false) =>
    link.read({ nodeId: nodeId as NodeId, address: "" }, { ranges: [], attemptId: "", mayRelay });

  await read("a");
  const skipped = await read("a");
  await read("b");
  await read("a", true);
  nowMillis += 3_600_000;
  await read("a");

  expect(skipped).toMatchObject({ error: { code: "unreachable" } });
  expect(dialled).toEqual(["a", "b", "a as a relay", "a"]);
});
