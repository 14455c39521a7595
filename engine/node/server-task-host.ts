import type { Api } from "../api/pipeline/api.ts";
import type { DriverChoice } from "../model/job-spec.ts";
import { needsDecryption } from "../model/jobs/caller-environment.ts";
import { TASK_HOST_DISCONNECTED } from "../model/node/node-warnings.ts";
import type { TaskHost } from "../platform/task-host.ts";
import { driverFallback } from "../task-host/drivers/driver-fallback.ts";

type Options = { readonly api: Api; readonly choice: DriverChoice; readonly warnings: string[] };

/**
 * Adds a server's part to its task host: it decrypts a job's secrets at the start, and keeps a
 * warning in the node's status while jobs fall back to a weaker driver.
 */
export function serverTaskHost(host: TaskHost, { api, choice, warnings }: Options): TaskHost {
  const setWarning = (warning: string): void => {
    warnings.splice(0, warnings.length, ...(warning === "" ? [] : [warning]));
  };
  setWarning(TASK_HOST_DISCONNECTED);
  return {
    start: (onEvent) =>
      host.start((event) => {
        if ("drivers" in event) setWarning(driverFallback(event.drivers, choice));
        if (event.kind === "disconnected") setWarning(TASK_HOST_DISCONNECTED);
        onEvent(event);
      }),
    startTask: (request, done) => {
      if (!needsDecryption(request.spec)) host.startTask(request, done);
      else void api.openSecrets(request).then((opened) => host.startTask(request, done, opened));
    },
    startInTurn: (request, turn, done) => {
      if (!needsDecryption(request.spec)) host.startInTurn(request, turn, done);
      // The right to use a secret is checked when the task starts.
      else if (request.spec.secrets.length > 0) setImmediate(done);
      else
        void api
          .openSecrets(request)
          .then((opened) => host.startInTurn(request, turn, done, opened));
    },
    stopTask: (stop, done) => host.stopTask(stop, done),
    decline: (declined, done) => host.decline(declined, done),
    removeTask: (attemptId, done) => host.removeTask(attemptId, done),
    renewLease: (lease, onApplied) => host.renewLease(lease, onApplied),
    stop: () => host.stop(),
  };
}
