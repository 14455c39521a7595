import { ESCAPES, parseMeasurement } from "../probe.ts";

/** It lists as Debian's does. `tests/integrations/crontab-adoption.test.ts` has real crons. */
export const CRONTAB = `#!/bin/sh
cd "$HOME"; if [ -e denied ]; then echo 'not allowed' >&2; exit 1; fi
case $1 in
  -) cat >table ;;
  -e) $VISUAL table ;;
  -l) LC_ALL=C sed 's/\\r/\\\\r/g; s/\\x08/\\\\b/g' table ;;
esac`;

export const MEASUREMENT = parseMeasurement(
  ["0", "0", "0027", "19", ESCAPES.debian, "readable", "n 200", "PATH=/bin", ""].join("\0"),
);
