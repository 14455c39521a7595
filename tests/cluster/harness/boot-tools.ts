import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** In place of cron, it runs the test line of `nl crontab adopt` at once. */
const crontabScript = (file: string): string => String.raw`touch ${file}
if [ "$1" != - ]; then exec cat ${file}; fi
cat >${file}
sed -n '/# temporary line/{s/^[* ]*//; s/\\%/%/; p}' ${file} | env -i HOME="$HOME" PATH=/usr/bin:/bin sh`;

/**
 * First in PATH, this directory keeps nl away from the services and the crontab of the machine.
 * The crontab is then an ordinary file.
 */
export function writeBootTools(directory: string, crontab = "~/crontab"): void {
  const scripts = { systemctl: "exit 1", loginctl: "exit 1", crontab: crontabScript(crontab) };
  mkdirSync(directory, { recursive: true });
  for (const [name, script] of Object.entries(scripts)) {
    writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
}
