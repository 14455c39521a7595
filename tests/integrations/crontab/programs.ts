import type { MailMachine } from "./mail-machine.ts";

/** A job also has these, and the manual lists them. */
const ADDED_BY_NL = "NL_[A-Z_]*|USER|TMPDIR|PYTHONUNBUFFERED|TRACEPARENT|SHLVL|_";

const SLEEPERS = 40;

/** `note NAME WORD…` records the minute, the program that has started the line, and a result. */
const FILES: Readonly<Record<string, string>> = {
  note: `#!/bin/sh
name=$1; shift; by=\${NL_JOB_ID:+nl}
printf '%s\\n' "$(($(date +%s) / 60)) \${by:-cron} $*" >>"$HOME/seen/$name"`,
  minute: "#!/bin/sh\necho $(($(date +%s) / 60))",
  surroundings: `#!/bin/bash
./note surroundings "$PWD" $(umask; nice; id; ulimit -Sn; ulimit -Ss; env | grep -Ev '^(${ADDED_BY_NL})=' | sort)`,
  profile: "false\nREGION=north",
  service: "#!/bin/sh\necho $$ >service.pid; exec sleep 40",
  "rotate.conf": `/home/*/service.log {
  rotate 1
  copytruncate
  postrotate
    setsid ./service >/dev/null 2>&1 </dev/null &
  endscript
}`,
  "ssh.conf": `Host *
  HostName 127.0.0.1
  IdentityFile ~/key
  StrictHostKeyChecking no
  LogLevel QUIET
  ControlMaster auto
  ControlPath ~/shared-connection
  ControlPersist yes`,
};

const SETUP = `mkdir -p seen .ssh; mkdir -m 700 .gnupg; : >service.log; cp rotate.conf rotation; chmod 600 rotation
ssh-keygen -q -t ed25519 -N '' -f key; cp key.pub .ssh/authorized_keys`;

export const everyMinute = (...commands: readonly string[]): string =>
  commands.map((command) => `* * * * * ${command}\n`).join("");

/** Lines that depend on cron's rules. One character for each byte. */
export const PROGRAMS = [
  "# Caf\xe9: this comment is not UTF-8.\n\nSITE = ' two words'\n@reboot true\n",
  everyMinute(
    "./surroundings",
    './note input "$(tr "\\n" +)" \'a\\\\b\' 5\\%%first%second',
    'echo "warning $(./minute) expires soon"',
    'echo "failure $(./minute) disk full" >&2; exit 3',
    "./note guarded; test -e missing && echo never",
    "(sleep 20; ./note detached) >/dev/null 2>&1 &",
    ". ./profile && ./note profile $REGION",
    "./note overlapping; sleep 70",
    "./minute >dump",
    "sleep 15; ./note ordered $(($(./minute) - $(cat dump)))",
    "ssh -F ssh.conf desk true; until rm connected 2>/dev/null; do sleep 1; done; ssh -F ssh.conf -O stop desk",
    "until [ -e shared-connection ]; do sleep 1; done; ./note ssh $(ssh -F ssh.conf desk 'touch connected; sleep 15; echo whole')",
    "gpgconf --launch gpg-agent",
    "sleep 25; ./note gpg $(gpg-connect-agent --no-autostart killagent /bye 2>&1)",
    "/usr/sbin/logrotate -f -s rotation.state rotation",
    "sleep 25; ./note logrotate $(ps -o comm= -p $(cat service.pid))",
    ...Array.from({ length: SLEEPERS }, (_, number) => `./note sleeper-${number}; sleep 50`),
  ),
  `MAILTO=ops@example.com\n${everyMinute('echo "report $(./minute) for others"')}`,
  `MAILTO=""\n${everyMinute('./note muted; echo "muted $(./minute) text"')}`,
].join("");

/** What cron makes of them in each minute. A comparison with less would prove nothing. */
export const UNDER_CRON: Readonly<Record<string, RegExp>> = {
  surroundings: /^\/home\/\w+ 0027 5 .* 2000 16000 .*SITE= two words STAGE=production$/,
  input: /^first\+second\+ a\\+b 5%$/,
  "mail warning": /^(?:ann|root)@desk Cron <\w+@desk> echo .* expires soon$/,
  "mail failure": /disk full$/,
  "mail report": /^ops@example.com /,
  guarded: /^$/,
  detached: /^$/,
  profile: /^north$/,
  overlapping: /^$/,
  ordered: /^0$/,
  ssh: /^whole$/,
  gpg: /^OK/,
  logrotate: /^sleep$/,
  muted: /^$/,
  ...Object.fromEntries(Array.from({ length: SLEEPERS }, (_, at) => [`sleeper-${at}`, /^$/])),
};

export async function installPrograms(machine: MailMachine): Promise<void> {
  for (const [name, text] of Object.entries(FILES)) machine.write(`home/${name}`, `${text}\n`);
  await machine.type(SETUP);
}
