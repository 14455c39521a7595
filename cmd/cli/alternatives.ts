/** What to do instead, for things that users look for and that nl has no command or flag for. */

export const TO_RENAME =
  "to rename a schedule: nl schedule export OLD >FILE, change the name in FILE, nl apply -f FILE, " +
  "and nl schedule pause OLD; the history stays with the old name, until nl schedule rm OLD; " +
  "pass a cursor on with nl schedule run NEW --previous-result VALUE (nl help carry)";

export const TO_CHANGE_PRIORITY =
  "to move a waiting job forward: nl cancel ID, and then nl rerun ID --set priority=100";

export const TO_RUN_LATER =
  "to run once at a later time: nl schedule add NAME --at 23:00 --timezone ZONE --here -- COMMAND, " +
  "with a ZONE such as Europe/Paris";

export const TO_HAND_OVER =
  "the new owner, with the role operator or admin, runs: nl schedule export NAME >FILE, " +
  "and then nl apply --take-over -f FILE (nl help teams)";

export const TO_MARK_DONE =
  `to pass over a failed step, change it to run: "true", and rerun with --failed and --current; ` +
  "without a schedule, with --failed and -f FILE (nl help reruns)";

export const TO_PRINT_CSV =
  "convert the JSON, as in: nl schedule history NAME -o json | " +
  "jq -r '.[] | [.at, .state // .outcome, .startedAt, .finishedAt] | @csv'";

export const TO_PRINT_CRONTAB =
  "a crontab would lose time zones, secrets, needs and overlap; " +
  "write its lines from the fields cron, here, and run or command of nl schedule export NAME";
