import { expect, test } from "bun:test";
import { specWith } from "../../state/testing/test-cluster.ts";
import { TreeUsage } from "./tree-usage.ts";

const LIMIT_BYTES = 48 * 1024 * 1024;
const LIMITED = specWith({ resources: { ...specWith().resources, memoryBytes: LIMIT_BYTES } });

const FILL = "vec($data, 16 << 20, 8) = 1;";
const FORK = "fork or last for 1..4;";
const PROCESSES = 5;

test.each([
  ["share their memory are within", `${FILL} ${FORK}`, false],
  ["each allocate are above", `${FORK} ${FILL}`, true],
])("forks that %s the limit", async (_, program, isAbove) => {
  const script = `${program} syswrite STDOUT, "."; <STDIN>; 1 while wait > 0`;
  await using child = Bun.spawn(["perl", "-e", script], { stdin: "pipe" });
  let ready = 0;
  for await (const chunk of child.stdout.values({ preventCancel: true })) {
    ready += chunk.length;
    if (ready === PROCESSES) break;
  }

  const { memoryBytes } = new TreeUsage(LIMITED).sample(child.pid);
  await child.stdin.end();
  await child.exited;

  expect(ready).toBe(PROCESSES);
  expect(Number(memoryBytes) > LIMIT_BYTES).toBe(isAbove);
});
