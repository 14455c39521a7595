/** The crontab is edited as bytes, so that the user's own lines stay as they are. */
const ENCODING = "latin1";

/**
 * Sets the shell command that cron runs at boot for a directory; null removes it. Returns false if
 * the user's crontab cannot be used, and then changes nothing.
 */
export function setBootLine(directory: string, command: string | null): boolean {
  const before = readCrontab();
  if (before === null || command?.includes("\n") === true) return false;
  const after = withBootLine(before, directory, command);
  if (after === before) return true;
  const stdin = Buffer.from(after, ENCODING);
  return Bun.spawnSync(["crontab", "-"], { stdin }).success;
}

export function withBootLine(crontab: string, directory: string, command: string | null): string {
  const mark = ` # nl ${Bun.hash.crc32(directory).toString(16)}`;
  const lines = crontab.split(/(?<=\n)/).filter((line) => !line.trimEnd().endsWith(mark));
  const others = lines.join("");
  if (command === null) return others;
  // Cron takes a percent sign for the end of the command.
  const text = Buffer.from(command.replaceAll("%", "\\%")).toString(ENCODING);
  return `${others}${others === "" || others.endsWith("\n") ? "" : "\n"}@reboot ${text}${mark}\n`;
}

/** Null if it cannot be read. Only the message distinguishes that from a user without a crontab. */
function readCrontab(): string | null {
  if (Bun.which("crontab") === null) return null;
  const env = { ...process.env, LC_ALL: "C" };
  const { success, stdout, stderr } = Bun.spawnSync(["crontab", "-l"], { env });
  if (success) return stdout.toString(ENCODING);
  return /no crontab for|can't open .*No such file/.test(stderr.toString()) ? "" : null;
}
