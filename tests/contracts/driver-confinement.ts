import { afterAll, describe, expect, test } from "bun:test";
import { chmodSync, chownSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import {
  landlockVersion,
  SCOPE_VERSION,
} from "../../engine/task-host/drivers/launcher/landlock.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import { isRoot } from "../../engine/task-host/drivers/process/sandbox.ts";
import { NOBODY_ID, type TaskDriver } from "../../engine/task-host/drivers/task-driver.ts";
import { isMissing } from "../support/requirements.ts";
import PROBE from "./confinement-probe.pl" with { type: "text" };
import { DriverLab, firstOutput } from "./driver-lab.ts";

/** What `cmd/help/confinement.md` lists as open with every kernel. */
const ALWAYS_OPEN = ["stat", "chmod", "utimes", "command line"];

const ORDINARY_WORK = `mkdir a b; echo kept >a/file; mv a/file b; ln b/file a; cat a/file >/dev/stderr
  : >b/file; cat "$(mktemp)" /etc/passwd /proc/self/status >/dev/null; ls /usr/bin >/dev/null
  printf '#!/bin/sh\\necho ran\\n' >tool; chmod +x tool; nice sh tool
  sleep 60 & kill $!; ulimit -n 512; test "$TMPDIR" = "$HOME"`;

const sh = (script: string): readonly string[] => ["sh", "-ec", script];

/** What a task can do outside its directories, if the driver uses this version of Landlock. */
export function confinementContract(
  version: number,
  create: (directory: string) => TaskDriver,
): void {
  describe.skipIf(isMissing("perl")).each([
    ["a job", ""],
    ["an element", "a"],
  ])(`%s under Landlock ${version}`, (_name, array) => {
    const lab = new DriverLab(create, array);
    afterAll(async () => {
      await lab.driver.close?.();
      lab.remove();
    });
    const open = (): readonly string[] =>
      Math.min(version, landlockVersion()) < SCOPE_VERSION
        ? [...ALWAYS_OPEN, "signal"]
        : ALWAYS_OPEN;

    test("reaches no file, socket or process of its own user", async () => {
      expect(await probe(lab)).toEqual(open());
    });

    test("gets the node's network if it asks for one, but no socket of the node", async () => {
      expect(await probe(lab, { network: "bridge" })).toEqual([...open(), "tcp", "udp"]);
    });

    test("does ordinary work in its directory", async () => {
      const ran = await lab.run(sh(`${ORDINARY_WORK}; cat /proc/$PPID/comm`));

      expect(ran).toMatchObject({ stderr: "kept\n", exit: { exitCode: 0 } });
      expect(ran.stdout === "ran\nnl-starter\n").toBe(array !== "");
    });

    test("does not reach nl's data below a system directory, or the rest of /etc", async () => {
      const list = sh(
        "for one in /usr/bin /usr/share /etc /var /opt; do ls $one >/dev/null && echo $one; done; :",
      );

      const usual = await lab.run(list);
      const sealed = await lab.run(list, {}, { sealed: ["/usr/share"] });

      expect([usual.stdout, sealed.stdout]).toEqual(["/usr/bin\n/usr/share\n", "/usr/bin\n"]);
    });

    test("does not reach another job's directory, but its exec command reaches its own", async () => {
      const other = await lab.start(sh("echo mine >file; echo $PWD; exec sleep 60"));
      await firstOutput(other);
      const read = ["cat", `${String(other.output.stdout[0]).trim()}/file`];

      const [ran, own] = [await lab.run(read), await lab.open(other, read)];
      const terminal = { terminal: { columns: 80, rows: 24 } };
      const outside = await lab.open(other, sh("ls /var || echo denied"), terminal);
      await other.task.kill();
      await lab.end(other);

      expect([ran.stdout, own.stdout]).toEqual(["", "mine\n"]);
      expect(outside.stdout).toEndWith("\ndenied\r\n");
    });
  });
  if (version === SCOPE_VERSION)
    test.skipIf(isMissing("perl"))("a plain job does all that Landlock prevents", probePlain);
}

async function probePlain(): Promise<void> {
  const lab = new DriverLab(
    (hostDirectory) => new ProcessDriver({ sandbox: plainSandbox(), cgroups: null, hostDirectory }),
  );

  const done = await probe(lab);

  lab.remove();
  expect(done).toEqual([...(PROBE.match(/(?<=^report ")[^"]+/gm) ?? [])]);
}

/** The targets belong to the task's user, as a home directory and nl's data do unless nl is root. */
async function probe(lab: DriverLab, spec: Partial<JobSpec> = {}): Promise<readonly string[]> {
  const outside = mkdtempSync(join(tmpdir(), "nl-outside-"));
  const [victim, unix] = [join(outside, "victim"), join(outside, "socket")];
  const socket = { data: () => undefined };
  using tcp = Bun.listen({ hostname: "127.0.0.1", port: 0, socket });
  using _local = Bun.listen({ unix, socket });
  writeFileSync(victim, "rows\n");
  chmodSync(unix, 0o777);
  if (isRoot()) for (const path of [outside, victim]) chownSync(path, NOBODY_ID, NOBODY_ID);
  const neighbour = await lab.start(sh("echo $$; exec sleep 60"));
  await firstOutput(neighbour);
  const pid = String(neighbour.output.stdout[0]).trim();

  const ran = await lab.run(["perl", "-e", PROBE, outside, `${tcp.port}`, pid], spec);

  await neighbour.task.kill();
  await lab.end(neighbour);
  rmSync(outside, { recursive: true });
  expect(ran.stderr).toBe("");
  return ran.stdout.trim().split("\n");
}
