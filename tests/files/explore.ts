import { parseArgs } from "node:util";
import { checkHistories, type Verdict } from "./check-histories.ts";
import { EXAMPLES } from "./examples.ts";
import { describeHistory, generateHistory, type History, simplerHistories } from "./history.ts";
import { startSharedNode } from "./shared-node.ts";

/** Prints the violations of histories. See README.md. */

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { shrink: { type: "boolean" }, keep: { type: "boolean" } },
});
const node = await startSharedNode();
try {
  const histories = select(positionals).map((one) =>
    values.keep ? one : { ...one, keep: undefined },
  );
  const failed = (await checkHistories(node, histories)).filter(
    ({ violations }) => violations.length > 0,
  );
  for (const verdict of failed) {
    const { history, violations } = values.shrink ? await shrink(verdict) : verdict;
    console.log(describeHistory(history));
    for (const { rule, text } of violations) console.log(`  ${rule}: ${text}`);
  }
  console.log(`${failed.length} of ${histories.length + 1} histories have violations`);
  process.exitCode = Number(failed.length > 0);
} finally {
  await node.close();
}

function select(words: readonly string[]): readonly History[] {
  const [first, count = "1"] = words;
  if (first === undefined) return EXAMPLES;
  if (first.startsWith("{")) return words.map((word) => JSON.parse(word));
  return Array.from({ length: Number(count) }, (_, at) => generateHistory(Number(first) + at));
}

async function shrink(verdict: Verdict): Promise<Verdict> {
  const rule = verdict.violations[0]?.rule;
  for (const history of simplerHistories(verdict.history)) {
    const [simpler] = await checkHistories(node, [history]);
    if (simpler?.violations[0]?.rule === rule && simpler) return shrink(simpler);
  }
  return verdict;
}
