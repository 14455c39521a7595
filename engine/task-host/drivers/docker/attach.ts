import type Dockerode from "dockerode";

type Streams = { readonly stdin: true } | { readonly stdout: true; readonly stderr: true };

/**
 * dockerode's own `attach` repeats the options in a request body. The daemon expects none, so what
 * it has not read when it takes over the connection becomes the start of the container's input.
 *
 * `signal` aborts attaching only. A later stop must not interrupt the streams.
 */
export async function attach(
  container: Dockerode.Container,
  streams: Streams,
  signal: AbortSignal,
): Promise<NodeJS.ReadWriteStream> {
  const attaching = new AbortController();
  const giveUp = (): void => attaching.abort();
  signal.addEventListener("abort", giveUp, { once: true });
  const request = {
    method: "POST",
    path: `/containers/${container.id}/attach?`,
    options: { stream: true, ...streams },
    file: Buffer.alloc(0),
    isStream: true,
    hijack: "stdin" in streams,
    statusCodes: { 200: true, 404: "no such container", 500: "server error" },
    abortSignal: attaching.signal,
  };
  try {
    return await new Promise((resolve, reject) => {
      container.modem.dial(request, (error: Error | null, stream: unknown) =>
        error ? reject(error) : resolve(stream as NodeJS.ReadWriteStream),
      );
    });
  } finally {
    signal.removeEventListener("abort", giveUp);
  }
}
