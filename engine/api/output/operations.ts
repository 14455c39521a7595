import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { type Operation, servedByTransport } from "../operations/declare.ts";
import { OWNERS, SERVERS } from "../operations/grants.ts";
import { ARTIFACT_ROUTES } from "./artifact-routes.ts";
import { outputRoute } from "./output-route.ts";
import { resultRoute } from "./result-route.ts";

export const OUTPUT_OPERATIONS: readonly Operation[] = [
  // Output and artifacts may contain secrets, so viewers cannot read them.
  servedByTransport(JobsService.readOutput, {
    roles: OWNERS,
    retry: "safe",
    routes: [outputRoute],
  }),
  servedByTransport(JobsService.readArtifacts, {
    roles: OWNERS,
    retry: "safe",
    routes: [...ARTIFACT_ROUTES, resultRoute],
  }),
  servedByTransport(WorkerService.readLocalOutput, { roles: SERVERS, retry: "safe" }),
  servedByTransport(WorkerService.readLocalArtifacts, { roles: SERVERS, retry: "safe" }),
];
