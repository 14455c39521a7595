import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const SCRIPTS = {
  systemctl: "exit 1",
  loginctl: "exit 1",
  crontab: 'touch ~/crontab; if [ "$1" = -l ]; then cat ~/crontab; else cat >~/crontab; fi',
};

/**
 * First in PATH, this directory keeps nl away from the services and the crontab of the machine.
 * The crontab is then the file `~/crontab`.
 */
export function writeBootTools(directory: string): void {
  mkdirSync(directory, { recursive: true });
  for (const [name, script] of Object.entries(SCRIPTS)) {
    writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
}
