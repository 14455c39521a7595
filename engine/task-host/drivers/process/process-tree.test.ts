import { expect, spyOn, test } from "bun:test";
import * as table from "./process-table.ts";
import { ProcessTree } from "./process-tree.ts";

test("every process gets one TERM, even if it is in both the tree and the group", async () => {
  const root = Bun.spawn(["sh", "-c", "sleep 60 & echo $!; wait"], {
    detached: true,
    stdout: "pipe",
  });
  const { value } = await root.stdout.getReader().read();
  const child = Number(new TextDecoder().decode(value));
  const { pid: rootPid } = root;
  const marks = [`MARK=${crypto.randomUUID()}`];
  const options = { rootPid, mainPid: rootPid, isNamespace: false, marks, cgroup: null };
  const kill = spyOn(process, "kill");

  const wasAlive = new ProcessTree(options).terminate();
  const signals = kill.mock.calls.filter(([, signal]) => signal === "SIGTERM");
  kill.mockRestore();
  await root.exited;

  expect(wasAlive).toBe(true);
  expect(signals.map(([pid]) => pid).sort()).toEqual([rootPid, child].sort());
});

test("a daemon that has left the tree and the group gets TERM too", async () => {
  const mark = crypto.randomUUID();
  const script = "(setsid sh -c 'echo $$; exec sleep 60' &); echo; exec sleep 60";
  const root = Bun.spawn(["sh", "-c", script], {
    detached: true,
    env: { PATH: process.env["PATH"], MARK: mark },
  });
  let output = "";
  for await (const chunk of root.stdout) {
    output += Buffer.from(chunk);
    if (output.split("\n").length > 2) break;
  }
  const { pid: rootPid } = root;
  const options = { rootPid, mainPid: rootPid, isNamespace: false, cgroup: null };
  const tree = new ProcessTree({ ...options, marks: [`MARK=${mark}`] });
  const kill = spyOn(process, "kill");

  tree.terminate();
  const signals = kill.mock.calls.filter(([, signal]) => signal === "SIGTERM");
  kill.mockRestore();
  await tree.killRest();

  expect(signals.map(([pid]) => pid).sort()).toEqual([rootPid, Number(output)].sort());
});

test("finds a main process whose namespace becomes readable during the search", async () => {
  const main = Bun.spawn(["sleep", "60"]);
  const options = { mainPid: main.pid, isNamespace: true, marks: [], cgroup: null };
  const namespace = spyOn(table, "pidNamespace").mockReturnValueOnce(null);

  const found = new ProcessTree({ ...options, rootPid: process.pid }).mainPid();
  namespace.mockRestore();
  main.kill();
  await main.exited;

  expect(found).toBe(main.pid);
});
