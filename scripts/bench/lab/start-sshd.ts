import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findFreePorts } from "../../../cmd/data-root/ports.ts";
import { ENVIRONMENTS, findTool, TOOLS } from "../../../tests/support/requirements.ts";
import type { Lab } from "./lab.ts";
import { pollUntil } from "./running-cluster.ts";
import { timeScript } from "./timed-row.ts";

const FIRST_PORT = 24_122;
const START_MILLIS_MAX = 20_000;

/** As root, sshd needs an account and a directory of its own, which only it gets to see. */
const AS_ROOT = `printf 'root:*:0:0::/:/bin/sh\\nsshd:*:101:65534::/:/bin/false\\n' >passwd
  mount --bind passwd /etc/passwd; mount -t tmpfs -o mode=755 none /run; mkdir /run/sshd`;

/** An SSH server on loopback. `scp` is the shell command that logs in to it. */
export async function startSshd(
  lab: Lab,
): Promise<{ readonly port: number; readonly scp: string }> {
  const sshd = findTool(TOOLS.sshd) ?? Bun.which("/usr/sbin/sshd");
  if (sshd === null) throw new Error("sshd is missing: .ci/run installs it with the test tools");
  const port = await findFreePorts(FIRST_PORT, 1, 1);
  if (port === null) throw new Error("no free port for sshd");
  const key = join(lab.directory, "ssh-key");
  const session = join(ENVIRONMENTS.unpacked, "usr/lib/openssh/sshd-session");
  await timeScript(`ssh-keygen -q -t ed25519 -N '' -f '${key}'`);
  writeFileSync(
    `${key}.config`,
    `ListenAddress 127.0.0.1:${port}
HostKey ${key}
PidFile ${key}.pid
AuthorizedKeysFile ${key}.pub
AuthenticationMethods publickey
StrictModes no
Subsystem sftp internal-sftp
${existsSync(session) ? `SshdSessionPath ${session}` : ""}\n`,
  );
  const script = `export LD_LIBRARY_PATH=$(dirname ${ENVIRONMENTS.unpacked}/usr/lib/*/libwrap.so.0)
    exec ${sshd} -D -e -f '${key}.config'`;
  const argv =
    process.getuid?.() === 0
      ? ["unshare", "-m", "sh", "-ec", `${AS_ROOT}\n${script}`]
      : ["sh", "-ec", script];
  const starting = { processes: [lab.start("sshd", argv)], millis: START_MILLIS_MAX };
  await pollUntil(lab, starting, async () => existsSync(`${key}.pid`) || null);
  const trust = `-o StrictHostKeyChecking=accept-new -o UserKnownHostsFile='${key}.hosts'`;
  return { port, scp: `scp -qB -F none -P ${port} -i '${key}' ${trust}` };
}
