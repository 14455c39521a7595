import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { checkHistories } from "../files/check-histories.ts";
import { EXAMPLES } from "../files/examples.ts";
import { describeHistory, generateHistory, type History } from "../files/history.ts";
import { type SharedNode, startSharedNode } from "../files/shared-node.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";

/** See tests/files/README.md. */

const SEEDS = 120;
const LONG_MILLIS = 30 * 60_000;

async function violations(node: SharedNode, histories: readonly History[]): Promise<string[]> {
  return (await checkHistories(node, histories)).flatMap(({ history, violations }) =>
    violations.map(({ rule, text }) => `${rule}: ${text} in ${describeHistory(history)}`),
  );
}

describe.skipIf(isMissing("strace", "rsync", "make"))(
  "a here step passes on what sh has written",
  () => {
    let node: SharedNode;
    beforeAll(async () => {
      node = await startSharedNode();
    });
    afterAll(() => node.close());

    test(
      "and nl reports only the leftovers that it cannot decide",
      async () => {
        const count = runsTier("release") ? SEEDS : 0;
        const random = Array.from({ length: count }, (_, at) => generateHistory(at + 1));

        expect(await violations(node, [...EXAMPLES, ...random])).toEqual([]);
      },
      LONG_MILLIS,
    );
  },
);
