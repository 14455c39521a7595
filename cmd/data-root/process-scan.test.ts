import { expect, test } from "bun:test";
import { mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { hostDirectory } from "../../engine/model/node/host-directories.ts";
import { isMissing } from "../../tests/support/requirements.ts";
import { processesUnder, servedBy } from "./process-scan.ts";

const SOURCE = ["/opt/bun", "--config=/x/bunfig.toml", "--no-env-file", "/x/cmd/nl.ts"];

test("finds a cluster's agents and task hosts by their command lines", () => {
  expect(
    servedBy([...SOURCE, "agent", "--dir", "/d/dev/n1", "--driver", "auto"], "/d/dev"),
  ).toEqual({ kind: "agent", nodeId: "n1" });
  for (const directory of ["tasks", hostDirectory()]) {
    const words = [...SOURCE, "task-host", "--dir", `/d/dev/n2/${directory}`];
    expect(servedBy(words, "/d/dev")).toEqual({ kind: "task-host", nodeId: "n2" });
  }
  expect(servedBy(["/usr/bin/nl", "server", "--roles", "server", "--dir", "/d/n3"], "/d")).toEqual({
    kind: "agent",
    nodeId: "n3",
  });
});

test.each([
  [["/usr/bin/nl", "agent", "--dir", "/d/other/n1"], "of another cluster"],
  [["/usr/bin/nl", "agent", "--dir", "/d/dev"], "of the directory itself"],
  [["/usr/bin/nl", "agent", "--dir", "/d/dev/other/n1"], "of a cluster further below"],
  [["/usr/bin/nl", "agent", "--ephemeral"], "without a directory"],
  [["/usr/bin/nl", "run", "--", "agent", "--dir", "/d/dev/n1"], "of a job that looks like one"],
  [["vim", "nl.ts", "--dir", "/d/dev/n1"], "of another program"],
  [[], "that is gone"],
])("ignores %p: a process %s", (words) => {
  expect(servedBy(words, "/d/dev")).toBeNull();
});

test("a relative path is resolved against that process's working directory", () => {
  const words = ["/usr/bin/nl", "agent", "--dir", "prod/n1"];

  expect(servedBy(words, resolve("prod"), "/elsewhere")).toBeNull();
  expect(servedBy(words, "/elsewhere/prod", "/elsewhere")).toEqual({ kind: "agent", nodeId: "n1" });
});

test("a node started through a symbolic link is found at the link's target", () => {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), "nl-scan-")));
  symlinkSync(directory, `${directory}-link`);

  const served = servedBy(["/usr/bin/nl", "agent", "--dir", `${directory}-link/n1`], directory);

  rmSync(`${directory}-link`);
  rmSync(directory, { recursive: true });
  expect(served).toEqual({ kind: "agent", nodeId: "n1" });
});

test.skipIf(isMissing("root"))(
  "a process in a container is ignored even if its path matches",
  async () => {
    const root = mkdtempSync(join(tmpdir(), "nl-scan-"));
    writeFileSync(join(root, "agent"), "echo up; read end");
    const start = async (nodeId: string, ...wrapper: readonly string[]) => {
      const words = [...wrapper, "sh", "agent", "--dir", join(root, nodeId)];
      const child = Bun.spawn(words, { cwd: root, stdin: "pipe", stdout: "pipe" });
      await child.stdout.getReader().read();
      return child;
    };
    const children = [await start("n1"), await start("n2", "unshare", "--pid", "--fork")];

    const found = processesUnder(root).map(({ nodeId }) => nodeId);

    for (const child of children) await child.stdin.end();
    await Promise.all(children.map(({ exited }) => exited));
    rmSync(root, { recursive: true });
    expect(found).toEqual(["n1"]);
  },
);
