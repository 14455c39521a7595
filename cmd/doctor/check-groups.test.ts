import { afterAll, describe, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findUser, ownUser } from "../agent/settings/account-flags.ts";
import { agentFile } from "../data-root/cluster-file.ts";
import { writeProcessFile } from "../data-root/process-file.ts";
import { findMissingGroups } from "./check-groups.ts";

const root = mkdtempSync(join(tmpdir(), "nl-groups-"));
afterAll(() => rmSync(root, { recursive: true }));

const isRoot = process.getuid?.() === 0;
const user = (isRoot && findUser("nobody")) || ownUser();
const JOINED = { ...user, gid: 47_123 };

/** One process of `user` is both the agent and the task host. It ends with its input. */
async function findingsBelow(parentName: string, account: typeof user) {
  const asUser = ["setpriv", `--reuid=${user.uid}`, `--regid=${user.gid}`, "--init-groups"];
  const script = `printf ${parentName} >/proc/$$/comm; sh -c 'echo $$; read line'; true`;
  const parent = Bun.spawn([...(isRoot ? asUser : []), "sh", "-c", script], { stdin: "pipe" });
  try {
    const { value } = await parent.stdout.getReader().read();
    const pid = Number(new TextDecoder().decode(value));
    mkdirSync(join(root, "w1/tasks"), { recursive: true });
    writeProcessFile(agentFile(root, "w1"), pid);
    writeProcessFile(join(root, "w1/tasks/task-host.pid"), pid);
    return findMissingGroups([join(root, "stopped"), join(root, "w1")], account);
  } finally {
    await parent.stdin.end();
    await parent.exited;
  }
}

describe.skipIf(process.platform !== "linux")("a group that the user has joined", () => {
  test.each([
    ["systemd", `systemctl restart user@${user.uid}`],
    ["cron", "nl node stop"],
  ])("is missing in an older node below %s, until: %s", async (parentName, fix) => {
    const [finding] = await findingsBelow(parentName, JOINED);

    expect(finding?.detail).toContain("47123");
    expect(finding?.fix).toContain(fix);
  });

  test.skipIf(!isRoot)("is not missing in a newer node, or in that of another user", async () => {
    expect(await findingsBelow("systemd", user)).toEqual([]);
    expect(await findingsBelow("systemd", { ...JOINED, uid: 47_123 })).toEqual([]);
  });
});
