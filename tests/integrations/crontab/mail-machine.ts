import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import PostalMime from "postal-mime";
import type { Lab } from "../../cluster/harness/lab.ts";
import { isAlive, send, withDescendants } from "../../cluster/harness/processes.ts";
import { type Outcome, runNl } from "../../cluster/harness/run-nl.ts";
import { until } from "../../cluster/harness/until.ts";
import { ENVIRONMENTS, toolPath } from "../../support/requirements.ts";

export const CRONS = ["Debian's cron", "cronie"] as const;

export const MACHINE_NEEDS = [
  "root",
  "ip",
  "crontab",
  "cronie",
  "exim",
  "logrotate",
  "ssh",
  "sshd",
] as const;

export type Variant = { readonly cron: (typeof CRONS)[number]; readonly user: "ann" | "root" };

type Mail = { readonly to: string; readonly subject: string; readonly text: string };

/** Its only transport is one directory, so no message can leave. */
const EXIM = `primary_hostname = desk
log_file_path = /var/spool/exim4/%slog
keep_environment =
begin routers
all:
  driver = accept
  transport = box
begin transports
box:
  driver = appendfile
  directory = /var/mail
  maildir_format
  user = mail
  envelope_to_add`;

/** The programs keep their setuid and setgid bits, as they have on a real machine. */
const INSTALL = `mkdir -p usr/bin usr/sbin usr/lib etc/pam.d etc/exim4 etc/security/limits.d cron.d
mkdir -p home spool/cron/crontabs spool/exim4 mail/new mail/tmp
if [ "$CRON" = cronie ]; then
  install "$COMPILED/crond" usr/sbin/cron; install -m 4755 "$COMPILED/crontab" usr/bin; pam=crond
else
  install "$UNPACKED/usr/sbin/cron" usr/sbin; install -m 2755 -g 61238 "$UNPACKED/usr/bin/crontab" usr/bin
  chgrp 61238 spool/cron/crontabs; chmod 1730 spool/cron/crontabs; pam=cron
fi
install -m 4755 "$UNPACKED/usr/sbin/exim4" usr/sbin; ln -s exim4 usr/sbin/sendmail
install "$UNPACKED/usr/sbin/sshd" "$UNPACKED/usr/sbin/logrotate" usr/sbin
LD_LIBRARY_PATH=$(echo "$UNPACKED"/usr/lib/*-linux-gnu) ldd usr/sbin/exim4 usr/sbin/sshd usr/sbin/logrotate |
  awk -v from="$UNPACKED" 'index($3, from) == 1 { print $3 }' | sort -u | xargs -r cp -t usr/lib
echo "$EXIM" >etc/exim4/exim4.conf; : >etc/crontab; : >etc/cron.deny
printf '%s\\n' root:x:0:0::/home/root:/bin/sh ann:x:61237:61237::/home/ann:/bin/sh mail:x:8:8::/:/bin/false \\
  Debian-exim:x:61239:61239::/:/bin/false sshd:x:61240:61240::/:/bin/false nobody:x:65534:65534::/:/bin/false >etc/passwd
printf '%s\\n' root:x:0: mail:x:8: ann:x:61237: crontab:x:61238: Debian-exim:x:61239: staff:x:50:ann >etc/group
printf '%s:*:20000::::::\\n' root ann >etc/shadow
chown -R mail mail; chown 61239:61239 spool/exim4; chown "$(grep "^$ACCOUNT:" etc/passwd | cut -d: -f3)" home
ln -sf /usr/share/zoneinfo/Asia/Kathmandu etc/localtime; echo Asia/Kathmandu >etc/timezone
tr -d - </proc/sys/kernel/random/uuid >etc/machine-id; ssh-keygen -q -t ed25519 -N '' -f etc/host-key
printf '%s\\n' 'auth required pam_permit.so' 'account required pam_permit.so' 'session required pam_env.so' \\
  'session required pam_limits.so' 'session required pam_umask.so umask=027' >etc/pam.d/$pam
echo 'STAGE DEFAULT=production' >etc/security/pam_env.conf
printf "$ACCOUNT %s\\n" 'soft nofile 2000' 'soft stack 16000' '- priority 5' >etc/security/limits.d/site.conf`;

/** The shell stays, as the process that reaps orphans. The lab is hidden last. */
const BOOT = `hostname desk; "$IP" link set lo up
for name in etc usr; do mount -t overlay -o "lowerdir=$PWD/$name:/$name" overlay /$name; done
for path in /run /home; do mount -t tmpfs -o mode=755 none $path; done
mkdir "/home/$ACCOUNT" /run/sshd; mount --bind home "/home/$ACCOUNT"; mount --bind cron.d /etc/cron.d
mount --bind spool /var/spool; mount --bind mail /var/mail; mount --bind "$PROGRAMS" /usr/local/bin
mount --bind etc/cron.deny /etc/cron.deny
for path in /var/tmp /dev/shm /tmp; do mount -t tmpfs none $path; done
/usr/sbin/sshd -f /dev/null -h /etc/host-key -o ListenAddress=127.0.0.1 -o StrictModes=no
env -i PATH=/usr/bin:/bin LANG=C.UTF-8 /usr/sbin/cron -f &
: >booted
wait`;

/**
 * A machine made of namespaces, with a cron, Exim and sshd. Its cron has settings that the user's
 * shell lacks: a umask, limits, a niceness and variables.
 */
export class MailMachine {
  readonly #lab: Lab;
  readonly #variant: Variant;
  readonly #directory: string;
  readonly #env: Readonly<Record<string, string>>;
  #pid = 0;

  private constructor(lab: Lab, variant: Variant, programs: string) {
    this.#lab = lab;
    this.#variant = variant;
    this.#directory = lab.path(`machine-${crypto.randomUUID()}`);
    this.#env = {
      ...lab.env,
      CRON: variant.cron,
      ACCOUNT: variant.user,
      COMPILED: dirname(toolPath("cronie")),
      UNPACKED: ENVIRONMENTS.unpacked,
      IP: toolPath("ip"),
      PROGRAMS: programs,
      EXIM,
    };
  }

  /** `programs` is a directory with nl. */
  static async start(lab: Lab, variant: Variant, programs: string): Promise<MailMachine> {
    const machine = new MailMachine(lab, variant, programs);
    mkdirSync(machine.#directory);
    const options = { program: ["sh", "-ec", INSTALL], env: machine.#env, cwd: machine.#directory };
    const { code, stderr } = await runNl([], options);
    if (code !== 0) throw new Error(`the machine cannot be installed: ${stderr}`);
    await machine.boot();
    return machine;
  }

  async boot(): Promise<void> {
    rmSync(this.path("booted"), { force: true });
    const namespaces = ["--mount", "--net", "--uts", "--pid", "--fork", "--mount-proc"];
    const words = ["unshare", ...namespaces, "--kill-child", "sh", "-ec", BOOT];
    const init = Bun.spawn(words, { cwd: this.#directory, env: this.#env });
    init.unref();
    this.#pid = init.pid;
    await until("the machine has booted", () => existsSync(this.path("booted")));
  }

  async powerOff(): Promise<void> {
    const pids = withDescendants([this.#pid]);
    send(this.#pid, "SIGKILL");
    await until("the machine is off", () => !pids.some(isAlive));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.powerOff();
  }

  /** Runs a command line as the user, in her home directory. */
  attempt(line: string): Promise<Outcome> {
    const { user } = this.#variant;
    const home = `/home/${user}`;
    const program = [
      ...["nsenter", "--target", `${this.#pid}`, "--mount", "--uts", "--net"],
      `--pid=/proc/${this.#pid}/ns/pid_for_children`,
      ...["setpriv", "--reuid", user, "--regid", user, "--init-groups"],
      ...["env", "--chdir", home, `HOME=${home}`, "PATH=/usr/local/bin:/usr/bin:/bin"],
    ];
    const options = { program, env: this.#lab.env, cwd: "/", limitMillis: 300_000 };
    return runNl(["sh", "-ec", line], options);
  }

  /** Like `attempt`, but throws unless the command line succeeds. Returns all that it has printed. */
  async type(line: string): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(line);
    if (code !== 0) throw new Error(`$ ${line}\n${stdout}${stderr}exit code ${code}`);
    return `${stdout}${stderr}`;
  }

  /** One character for each byte. */
  async readCrontab(): Promise<string> {
    return Buffer.from(await this.type("crontab -l | base64"), "base64").toString("latin1");
  }

  /** Changes the crontab with `crontab -e`. */
  async editCrontab(edit: (text: string) => string): Promise<void> {
    const text = await this.readCrontab().catch(() => "");
    writeFileSync(this.path("home/edited"), edit(text), "latin1");
    // Both programs detect an edit by a modification time in seconds.
    this.write("home/editor", '#!/bin/sh\ncat ~/edited >"$1"; touch -d "+2 seconds" "$1"\n');
    await this.type("VISUAL=$HOME/editor crontab -e");
  }

  mail(): Promise<readonly Mail[]> {
    const read = async (name: string): Promise<Mail> => {
      const message = await PostalMime.parse(readFileSync(this.path("mail/new", name)));
      const to = message.headers.find(({ key }) => key === "envelope-to")?.value ?? "";
      return { to, subject: message.subject ?? "", text: message.text?.trim() ?? "" };
    };
    return Promise.all(readdirSync(this.path("mail/new")).map(read));
  }

  /** On the disk, `home` is the user's directory. */
  path(...names: readonly string[]): string {
    return join(this.#directory, ...names);
  }

  write(name: string, text: string): void {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    writeFileSync(this.path(name), text, { mode: 0o755 });
  }
}
