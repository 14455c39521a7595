import { ESCAPES, parseMeasurement } from "../probe.ts";

/** `tests/integrations/crontab-adoption.test.ts` has real crons. */
export const CRONTAB = `#!/bin/sh
cd "$HOME"; if [ -e denied ]; then echo 'not allowed' >&2; exit 1; fi
if [ "$1" = - ]; then cat >table; else cat table; fi`;

export const MEASUREMENT = parseMeasurement(
  ["0", "0", "0027", "19", ESCAPES.debian, "readable", "n 200", "PATH=/bin", ""].join("\0"),
);
