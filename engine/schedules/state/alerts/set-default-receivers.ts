import { secretsOfTarget } from "../../../model/job-spec.ts";
import { isFull } from "../../../model/limits.ts";
import type { DefaultReceiver } from "../../../model/notifications/receiver.ts";
import type { Applying } from "../../../state/applying.ts";
import type { Outcome } from "../../../state/command.ts";
import { rejectSecrets } from "../../../state/jobs/submit-jobs.ts";
import type { LogCommand } from "../../../state/log-command.ts";
import { DEFAULT_RECEIVERS } from "../../../state/notifications/default-receivers.ts";
import { SCHEDULE } from "../schedule.ts";

type SetDefaultReceivers = {
  readonly kind: "set-default-receivers";
  readonly receivers: readonly DefaultReceiver[];
  readonly mayUseAll: boolean;
};

export const SET_DEFAULT_RECEIVERS: LogCommand<SetDefaultReceivers, "setDefaultReceivers"> = {
  kind: "set-default-receivers",
  level: DEFAULT_RECEIVERS.level,
  // A URL may contain a token.
  describe: ({ receivers }) => `${receivers.length === 0 ? "remove" : "set"} the default receivers`,
  apply: applySetDefaultReceivers,
};

function applySetDefaultReceivers(applying: Applying, command: SetDefaultReceivers): Outcome {
  const { receivers, mayUseAll } = command;
  const { state, principal: id, index: setIndex } = applying;
  const secrets = receivers.flatMap(secretsOfTarget);
  const rejection = rejectSecrets(applying, { secrets }, mayUseAll);
  if (rejection !== null) return applying.reject(rejection);
  applying.remove(DEFAULT_RECEIVERS, id);
  if (receivers.length === 0) return applying.done();
  if (isFull("defaultReceivers", state.records(DEFAULT_RECEIVERS).size)) evictUnused(applying);
  applying.put(DEFAULT_RECEIVERS, { id, receivers, setIndex });
  return applying.done();
}

/** The table is larger than that of schedules, so some owner in it has none. */
function evictUnused(applying: Applying): void {
  const { state } = applying;
  const owners = new Set([...state.records(SCHEDULE).values()].map(({ principal }) => principal));
  const unused = [...state.records(DEFAULT_RECEIVERS).keys()].find((id) => !owners.has(id));
  if (unused !== undefined) applying.remove(DEFAULT_RECEIVERS, unused);
}
