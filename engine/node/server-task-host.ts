import type { Api } from "../api/pipeline/api.ts";
import type { DriverChoice } from "../model/job-spec.ts";
import { TASK_HOST_AWAY } from "../model/node-warnings.ts";
import type { TaskHost } from "../platform/task-host.ts";
import { driverFallback } from "../task-host/drivers/driver-fallback.ts";

/** What a server adds to its task host. */

/** Decrypts a job's secrets when it starts. */
export const withSecrets = (host: TaskHost, api: Api): TaskHost => ({
  ...methodsOf(host),
  startTask: (request, done) => {
    if (request.spec.secrets.length === 0) host.startTask(request, done);
    else void api.openSecrets(request).then((opened) => host.startTask(request, done, opened));
  },
  startInTurn: (request, turn, done) => {
    if (request.spec.secrets.length === 0) host.startInTurn(request, turn, done);
    else setImmediate(done);
  },
});

/** Adds a warning to the node's status if jobs fall back to a weaker driver. */
export function withWarnings(host: TaskHost, choice: DriverChoice, warnings: string[]): TaskHost {
  const say = (warning: string): void => {
    warnings.splice(0, warnings.length, ...(warning === "" ? [] : [warning]));
  };
  say(TASK_HOST_AWAY);
  return {
    ...methodsOf(host),
    start: (onEvent) =>
      host.start((event) => {
        if ("drivers" in event) say(driverFallback(event.drivers, choice));
        if (event.kind === "disconnected") say(TASK_HOST_AWAY);
        onEvent(event);
      }),
  };
}

const methodsOf = (host: TaskHost): TaskHost => ({
  start: (onEvent) => host.start(onEvent),
  startTask: (...start) => host.startTask(...start),
  startInTurn: (...start) => host.startInTurn(...start),
  stopTask: (stop, done) => host.stopTask(stop, done),
  decline: (declined, done) => host.decline(declined, done),
  removeTask: (attemptId, done) => host.removeTask(attemptId, done),
  renewLease: (lease) => host.renewLease(lease),
  stop: () => host.stop(),
});
