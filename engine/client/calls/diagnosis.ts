import {
  DiagnosisService,
  type ListEventsRequest,
  type ReadNodeLogRequest,
} from "../../../proto/gen/nl/v1/diagnosis.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { CHECK_MILLIS_MAX } from "../../model/node/diagnosis.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type DiagnosisCalls = ReturnType<typeof diagnosisCalls>;

/** Longer than the server waits for the node, so that the error names the node. */
const THROUGH_SERVER = { tryMillis: CHECK_MILLIS_MAX + 15_000 };

export const diagnosisCalls = (calls: UnaryCalls) => ({
  listEvents: (request: ListEventsRequest) => calls.call(DiagnosisService.listEvents, request),
  readNodeLog: (request: ReadNodeLogRequest) =>
    calls.call(DiagnosisService.readNodeLog, request, THROUGH_SERVER),
  checkNode: (nodeId: string) => calls.call(DiagnosisService.checkNode, { nodeId }, THROUGH_SERVER),
  /** Lists the nodes without a quorum. A server that knows no leader calls each of them. */
  probeNodes: () => calls.call(NodesService.listNodes, { stale: true, probe: true }),
});
