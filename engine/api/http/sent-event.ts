/** One server-sent event. A browser sends `id` as Last-Event-ID when it reconnects. */
export const sentEvent = (name: string, data: object, id = ""): string =>
  `${id === "" ? "" : `id: ${id}\n`}event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;

/** The event id that a browser sends after the end. The response stops it from reconnecting. */
export const ENDED = "end";

export const EVENTS_TYPE = "text/event-stream";

export const EVENT_HEADERS = {
  "content-type": EVENTS_TYPE,
  "cache-control": "no-store, no-transform",
  // A buffering proxy would delay the events.
  "x-accel-buffering": "no",
  // So would a compressing one. Caddy 2.6 ignores `no-transform`.
  "content-encoding": "identity",
};

/** The position to resume from: the Last-Event-ID header, or else the query parameter. */
export const resumePoint = (request: Request, since: string): string =>
  request.headers.get("last-event-id") ?? since;
