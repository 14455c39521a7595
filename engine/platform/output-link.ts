import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { AttemptId } from "../model/ids.ts";
import type { ArtifactChunk, ArtifactRequest } from "./artifact-reader.ts";
import type { OutputChunk } from "./output-reader.ts";

/** Reads output and artifacts that another node holds, over the nodes' own certificates. */
export interface OutputLink {
  /** Ends after the `complete` chunk, after one error, or silently when `signal` aborts. */
  read(request: {
    /** `host:port` and name of the node that ran the attempt. */
    readonly source: { readonly nodeId: string; readonly address: string };
    readonly attemptId: AttemptId;
    readonly offset: number;
    readonly tailBytes: number;
    readonly follow: boolean;
    readonly holds: boolean;
    readonly signal: AbortSignal;
  }): AsyncIterable<Result<OutputChunk, NlError>>;
  /** Ends as above. */
  readArtifacts(
    request: ArtifactRequest & {
      readonly source: { readonly nodeId: string; readonly address: string };
      readonly signal: AbortSignal;
    },
  ): AsyncIterable<Result<ArtifactChunk, NlError>>;
}
