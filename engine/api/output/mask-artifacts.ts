import { isUtf8 } from "node:buffer";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { RESULT_PARSED_BYTES_MAX } from "../../model/job-spec.ts";
import { type SecretFinder, SecretScan } from "../../model/secrets/secret-finder.ts";
import type { ArtifactChunk } from "../../platform/artifact-reader.ts";

type Chunks = AsyncIterable<Result<ArtifactChunk, NlError>>;
type Masked = AsyncGenerator<Result<ArtifactChunk & { readonly isMasked?: true }, NlError>>;

/** The chunks of a result file, with `***` for each secret. */
export async function* maskResult(finder: SecretFinder, chunks: Chunks): Masked {
  const parts: Uint8Array[] = [];
  let first: ArtifactChunk | undefined;
  let sizeBytes = 0;
  for await (const chunk of chunks) {
    if (!chunk.ok) return yield chunk;
    first ??= chunk.value;
    sizeBytes += chunk.value.data.length;
    if (sizeBytes > RESULT_PARSED_BYTES_MAX) return yield err(TOO_LARGE);
    parts.push(Buffer.from(chunk.value.data));
  }
  if (first === undefined) return;
  const written = Buffer.concat(parts);
  const data = isUtf8(written)
    ? Buffer.from(finder.maskJson(written.toString()))
    : finder.mask(written);
  yield ok(
    data.equals(written)
      ? { ...first, data }
      : { ...first, data, sizeBytes: data.length, isMasked: true },
  );
}

/**
 * A copy of a file must be exact, so the read fails before the first byte of a secret. The chunks
 * must start at the beginning of a file.
 */
export async function* rejectSecretFiles(
  finder: SecretFinder,
  chunks: Chunks,
  resultPath: string,
): Masked {
  const waiting: ArtifactChunk[] = [];
  let scan = new SecretScan(finder, false);
  for await (const chunk of chunks) {
    if (!chunk.ok) return yield chunk;
    const { path, offset, data } = chunk.value;
    if (offset === 0) {
      yield* waiting.splice(0).map(ok);
      scan = new SecretScan(finder, false);
    }
    scan.take(data);
    waiting.push({ ...chunk.value, data: Buffer.from(data) });
    if (scan.spans.length > 0 || quotesSecret(finder, chunk.value, resultPath)) {
      return yield err(hasSecret(finder.maskText(path)));
    }
    const unsettled = waiting.findIndex((one) => one.offset + one.data.length > scan.settled);
    yield* waiting.splice(0, unsettled < 0 ? waiting.length : unsettled).map(ok);
  }
  yield* waiting.map(ok);
}

function quotesSecret(finder: SecretFinder, chunk: ArtifactChunk, resultPath: string): boolean {
  const names = `${chunk.path} ${chunk.target ?? ""}`;
  const json = chunk.path === resultPath ? Buffer.from(chunk.data).toString() : "";
  return finder.maskText(names) !== names || finder.maskJson(json) !== json;
}

export async function* maskNames(finder: SecretFinder, chunks: Chunks): Masked {
  for await (const chunk of chunks) {
    if (!chunk.ok) return yield chunk;
    const { path, target } = chunk.value;
    yield ok({
      ...chunk.value,
      path: finder.maskText(path),
      ...(target && { target: finder.maskText(target) }),
    });
  }
}

const hasSecret = (path: string): NlError =>
  nlError(
    "forbidden",
    `${path} contains a secret that you may not use`,
    "copy the other files by name, or ask a user of the secret",
  );

const TOO_LARGE = nlError(
  "too_large",
  "the result is too large to be masked",
  "copy it with nl cp",
);
