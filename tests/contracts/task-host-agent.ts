import type { AttemptId } from "../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../engine/model/job-fields/spec-defaults.ts";
import { NO_PERMISSIONS } from "../../engine/model/node/permissions.ts";
import { TaskHostClient } from "../../engine/task-host/client/task-host-client.ts";
import { bootMillis } from "../../engine/task-host/lease/boot-clock.ts";
import { processDriver } from "../support/requirements.ts";

/**
 * An agent in its own process, to be killed: `DIR ATTEMPT SCRIPT`. It starts a task host and one
 * task, prints `running` and then idles.
 */
const [directory = "", attemptId = "", script = ""] = process.argv.slice(2);
const hostScript = `${import.meta.dir}/task-host-process.ts`;
const client = new TaskHostClient({
  directory,
  command: [process.execPath, hostScript, directory, processDriver()],
  permissions: NO_PERMISSIONS,
  logger: { log: () => undefined },
});
const spec = { ...SPEC_DEFAULTS, name: "", image: "", env: {}, labels: {} };
const request = {
  attemptId: attemptId as AttemptId,
  fence: 1,
  clusterId: "testcluster",
  principal: "user/alice",
  spec: { ...spec, command: ["sh", "-c", script] },
};

client.start((event) => {
  if (event.kind === "listed") {
    client.renewLease({
      sentAtBootMillis: bootMillis(),
      termAfterMillis: 120_000,
      killAfterMillis: 130_000,
      servers: [],
    });
    client.startTask(request, () => undefined);
  }
  if (event.kind === "task" && event.task.phase === "running") console.log("running");
});
