/**
 * The router answers HEAD like GET and drops the body. The stream behind it would stay open, and keep
 * its turn, so its request is aborted as if the client had left.
 */
export async function answerHead(
  request: Request,
  answer: (request: Request) => Promise<Response> | Response,
): Promise<Response> {
  if (request.method !== "HEAD") return answer(request);
  const answered = new AbortController();
  const signal = AbortSignal.any([request.signal, answered.signal]);
  try {
    return await answer(new Request(request, { signal }));
  } finally {
    answered.abort();
  }
}
