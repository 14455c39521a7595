import type { Duplex, Readable } from "node:stream";
import type Dockerode from "dockerode";

type Streams = { readonly stdin: true } | { readonly stdout: true; readonly stderr: true };

/**
 * dockerode's own `attach` repeats the options in a request body. The daemon expects none, so what
 * it has not read when it takes over the connection becomes the start of the container's input.
 */
export function attach(
  container: Dockerode.Container,
  streams: Streams,
  signal: AbortSignal,
): Promise<Duplex> {
  const request = {
    method: "POST",
    path: `/containers/${container.id}/attach?`,
    options: { stream: true, ...streams },
    file: Buffer.alloc(0),
    hijack: "stdin" in streams,
  };
  return openStream(container, request, signal);
}

/** dockerode's own `logs` reads the whole log into memory, unless it follows it. */
export function openLog(
  container: Dockerode.Container,
  follow: boolean,
  signal: AbortSignal,
): Promise<Readable> {
  const options = { follow, stdout: true, stderr: true };
  const request = { method: "GET", path: `/containers/${container.id}/logs?`, options };
  return openStream(container, request, signal);
}

/** `signal` aborts the request only. A later stop must not interrupt the stream. */
async function openStream(
  container: Dockerode.Container,
  call: { readonly method: string; readonly path: string },
  signal: AbortSignal,
): Promise<Duplex> {
  const opening = new AbortController();
  const giveUp = (): void => opening.abort();
  signal.addEventListener("abort", giveUp, { once: true });
  const request = {
    ...call,
    isStream: true,
    statusCodes: { 200: true, 404: "no such container", 500: "server error" },
    abortSignal: opening.signal,
  };
  try {
    return await new Promise((resolve, reject) => {
      container.modem.dial(request, (error: Error | null, stream: unknown) =>
        error ? reject(error) : resolve(stream as Duplex),
      );
    });
  } finally {
    signal.removeEventListener("abort", giveUp);
  }
}
