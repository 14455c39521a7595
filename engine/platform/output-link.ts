import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { ArtifactChunk, ArtifactRequest } from "./artifact-reader.ts";
import type { OutputChunk, OutputRequest } from "./output-reader.ts";

type Remote = {
  /** `host:port` and name of the node that ran the attempt. */
  readonly source: { readonly nodeId: string; readonly address: string };
  readonly signal: AbortSignal;
};

/** Reads output and artifacts that another node holds, over the nodes' own certificates. */
export interface OutputLink {
  /** Ends after the `complete` chunk, after one error, or silently when `signal` aborts. */
  read(request: OutputRequest & Remote): AsyncIterable<Result<OutputChunk, NlError>>;
  /** Ends as above. */
  readArtifacts(request: ArtifactRequest & Remote): AsyncIterable<Result<ArtifactChunk, NlError>>;
}
