import type { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import type { BlobsService } from "../../../proto/gen/nl/v1/blobs.ts";
import type { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import type { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import type { DiagnosisService } from "../../../proto/gen/nl/v1/diagnosis.ts";
import type { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import type { HistoryService } from "../../../proto/gen/nl/v1/history.ts";
import type { HostsService } from "../../../proto/gen/nl/v1/hosts.ts";
import type { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import type { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import type { NotificationsService } from "../../../proto/gen/nl/v1/notifications.ts";
import type { ProgramsService } from "../../../proto/gen/nl/v1/programs.ts";
import type { QueueService } from "../../../proto/gen/nl/v1/queue.ts";
import type { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import type { SecretsService } from "../../../proto/gen/nl/v1/secrets.ts";
import type { SelectionService } from "../../../proto/gen/nl/v1/selection.ts";
import type { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import type { SlurmService } from "../../../proto/gen/nl/v1/slurm.ts";
import type { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import type { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import type { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import type { RpcHandler } from "../pipeline/method.ts";
import { readView } from "../pipeline/read.ts";

type Rpcs = AccessService &
  BlobsService &
  CallsService &
  ClusterService &
  DiagnosisService &
  FlowsService &
  HistoryService &
  HostsService &
  JobsService &
  NodesService &
  NotificationsService &
  ProgramsService &
  QueueService &
  SchedulesService &
  SecretsService &
  SelectionService &
  SharesService &
  SlurmService &
  TemplatesService &
  UpkeepService &
  WorkerService;

export type RequestOf<Name extends keyof Rpcs> = ReturnType<Rpcs[Name]["requestDeserialize"]>;
export type ResponseOf<Name extends keyof Rpcs> = ReturnType<Rpcs[Name]["responseDeserialize"]>;

/** The handler of a unary RPC. Its request and response types follow from the RPC's name. */
export type Handler<Name extends keyof Rpcs> = RpcHandler<RequestOf<Name>, ResponseOf<Name>>;

/** A call that has read the state. */
export type ViewCall = {
  readonly context: ApiContext;
  readonly caller: Caller;
  readonly view: ClusterView;
};

type ViewHandler<Req, Res> = (
  call: ViewCall & { readonly request: Req },
) => Result<Res, NlError> | Promise<Result<Res, NlError>>;

/** A handler that starts with a read, which is linearizable unless the request sets `stale`. */
export function withView<Name extends keyof Rpcs>(
  handle: ViewHandler<RequestOf<Name>, ResponseOf<Name>>,
): Handler<Name> {
  return async (context, caller, request) => {
    const reading = await readView(context, caller, "stale" in request && request.stale === true);
    return reading.ok ? handle({ context, caller, view: reading.value.view, request }) : reading;
  };
}
