import { expect, test } from "bun:test";
import { scheduleName } from "./schedule-name.ts";

test.each([
  ["MODE=full backup.sh", "backup", "backup-2"],
  ["export MODE=full; backup.sh", "backup", "backup-2"],
  ["PGPASSWORD=swordfish; backup.sh", "backup", "backup-2"],
  ["A=swordfish B=/x/y && backup.sh --incremental", "backup", "backup-incremental"],
  ["mysqldump -u root --password=swordfish shop", "mysqldump", "mysqldump-2"],
  ["mysqldump --password swordfish shop", "mysqldump", "mysqldump-password"],
  ["mysqldump -pswordfish shop", "mysqldump", "mysqldump-2"],
  ["curl https://example.com/ping/swordfish", "curl", "curl-2"],
])("`%s` is named %s, or else %s", (line, name, second) => {
  expect([scheduleName(line, {}), scheduleName(line, { [name]: true })]).toEqual([name, second]);
});
