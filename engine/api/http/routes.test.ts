import { describe, expect, test } from "bun:test";
import { join } from "node:path";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import { ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { ProgramsService } from "../../../proto/gen/nl/v1/programs.ts";
import { QueueService } from "../../../proto/gen/nl/v1/queue.ts";
import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { SecretsService } from "../../../proto/gen/nl/v1/secrets.ts";
import { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { WatchService } from "../../../proto/gen/nl/v1/watch.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { openApi } from "./open-api.ts";
import { ROUTES } from "./routes.ts";

/** gRPC methods that have no route, and why. */
const WITHOUT_ROUTE: Readonly<Record<string, string>> = {
  [AccessService.createToken.path]: "a token makes no tokens: else a lost one would live for ever",
  [AccessService.issueCertificate.path]: "likewise: and its key is made where it is used",
  [AccessService.renewCertificate.path]: "likewise",
  [UpkeepService.holdAuthorities.path]: "between nodes",
  [AccessService.createLogin.path]: "who asks over HTTP is in already",
  [CallsService.many.path]: "a connection takes many requests",
  [CallsService.waitAny.path]: "events tell the end of every job",
  [ClusterService.getDigest.path]: "between nodes",
  [ClusterService.join.path]: "asked by the listener itself, at /v1/join",
  [ForwardService.call.path]: "between nodes",
  [WorkerService.heartbeat.path]: "between nodes",
  [WorkerService.report.path]: "between nodes",
  [WorkerService.register.path]: "between nodes",
  [WorkerService.readLocalOutput.path]: "between nodes",
  [WorkerService.readLocalArtifacts.path]: "between nodes",
  [WorkerService.readUpload.path]: "between nodes",
};

const SERVICES = [
  ...[AccessService, ClusterService, FlowsService, ForwardService, JobsService],
  ...[NodesService, QueueService, SchedulesService, SecretsService, SharesService],
  ...[ProgramsService, TemplatesService, UpkeepService, WatchService, WorkerService],
];

describe("the table of routes", () => {
  test("serves every gRPC method, or it is said why not", () => {
    const served = [...ROUTES.flatMap(({ serves }) => serves), ...Object.keys(WITHOUT_ROUTE)];
    const methods = [...SERVICES, CallsService].flatMap((service) =>
      Object.values(service).map(({ path }) => path),
    );

    expect([...new Set(served)].sort()).toEqual(methods.sort());
  });

  test("is what proto/openapi.yaml says (UPDATE=1 writes it)", async () => {
    const file = join(import.meta.dir, "../../../proto/openapi.yaml");
    const text = `${Bun.YAML.stringify(openApi(), null, 2)}\n`;

    if (process.env["UPDATE"] === "1") await Bun.write(file, text);

    expect(await Bun.file(file).text()).toBe(text);
  });
});
