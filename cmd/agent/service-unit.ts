export type ServiceUnit = {
  /** The agent as argv. */
  readonly command: readonly string[];
  /** Null = root. */
  readonly user: string | null;
  /** How long the node may drain when it is told to end; null = it does not. */
  readonly drainMillis?: number | null;
};

/** For what an agent does after its drain. */
const STOP_SECONDS = 30;

/** The unit of systemd with which a node is restarted and upgraded without its tasks noticing. */
export const serviceUnit = ({ command, user, drainMillis = null }: ServiceUnit): string => `[Unit]
Description=nl, a distributed job scheduler
Wants=network-online.target
After=network-online.target docker.service

[Service]
${user === null ? "" : `User=${user}\n`}ExecStart=${command.map(quoted).join(" ")}
ExecReload=/bin/kill -HUP $MAINPID
Restart=on-failure
${drainMillis === null ? "" : stopTimeout(drainMillis)}# Tasks outlive the agent: a restart or an upgrade ends the agent alone.
KillMode=process
# The control groups below this one are left to nl.
Delegate=yes
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
`;

/** systemd ends by force what has not ended by then: after 90 s, unless it is told. */
const stopTimeout = (drainMillis: number): string =>
  `TimeoutStopSec=${Math.ceil(drainMillis / 1_000) + STOP_SECONDS}\n`;

/** As systemd splits a command line: % and $ stand for themselves when they are doubled. */
function quoted(word: string): string {
  const plain = word.replaceAll("%", "%%").replaceAll("$", "$$$$");
  if (/^[\w%$@:,./=+-]+$/.test(plain)) return plain;
  return `"${plain.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n")}"`;
}
