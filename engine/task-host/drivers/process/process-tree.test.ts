import { expect, spyOn, test } from "bun:test";
import { ProcessTree } from "./process-tree.ts";

test("every process gets one TERM, even if it is in both the tree and the group", async () => {
  const root = Bun.spawn(["sh", "-c", "sleep 60 & echo $!; wait"], {
    detached: true,
    stdout: "pipe",
  });
  const { value } = await root.stdout.getReader().read();
  const child = Number(new TextDecoder().decode(value));
  const { pid: rootPid } = root;
  const options = { rootPid, mainPid: rootPid, isNamespace: false, marks: [], cgroup: null };
  const kill = spyOn(process, "kill");

  const wasAlive = new ProcessTree(options).terminate();
  const signals = kill.mock.calls.filter(([, signal]) => signal === "SIGTERM");
  kill.mockRestore();
  await root.exited;

  expect(wasAlive).toBe(true);
  expect(signals.map(([pid]) => pid).sort()).toEqual([rootPid, child].sort());
});
