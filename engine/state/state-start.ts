import type { Index, UnixMillis } from "../model/ids.ts";
import type { RecordKind } from "./store/record-kind.ts";
import type { UpwardCalls } from "./upward-calls.ts";

/** What a state store is created with, before it has any records. */
export type StateStart = {
  readonly clusterId: string;
  readonly clusterName: string;
  readonly featureLevel: number;
  readonly appliedIndex: Index;
  readonly appliedAt: UnixMillis;
  /** Seeds the hash tables. Local to this process. */
  readonly lookupSeed?: number;
  readonly kinds: readonly RecordKind[];
  readonly upward: UpwardCalls;
};
