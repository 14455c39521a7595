import {
  ClusterService,
  type SavedPiece,
  type SaveSnapshotRequest,
} from "../../../proto/gen/nl/v1/cluster.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { NodePool } from "../node-pool.ts";
import { oneStream } from "../one-stream.ts";

export const saveSnapshot = (
  pool: NodePool,
  signal: AbortSignal,
  request: SaveSnapshotRequest = {},
): AsyncGenerator<Result<SavedPiece, NlError>> =>
  oneStream(pool, { rpc: ClusterService.saveSnapshot, request, signal });
