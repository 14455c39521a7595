import type { Logger } from "../platform/logger.ts";
import type { Timers } from "../platform/timers.ts";
import type { Span } from "./job-spans.ts";

/** Queue limit for a slow or unreachable collector. Newer spans are dropped and counted. */
const WAITING_MAX = 10_000;
const BATCH = 512;
const PAUSE_MILLIS = 1_000;

type Options = {
  /** The collector's OTLP/HTTP endpoint: `http://host:4318`. */
  readonly endpoint: string;
  readonly headers: Readonly<Record<string, string>>;
  /** The CA file for the collector's certificate; empty for a public CA. */
  readonly authority: string;
  readonly timers: Timers;
  readonly logger: Logger;
};

/** Exports spans to a collector as OTLP JSON. Jobs never wait for it. */
export class TraceExporter {
  readonly #options: Options;
  #waiting: Span[] = [];
  #isDue = false;
  #last: Answer = "taken";
  #lost = 0;

  constructor(options: Options) {
    this.#options = options;
  }

  add(spans: readonly Span[]): void {
    if (this.#waiting.length + spans.length > WAITING_MAX) this.#lost += spans.length;
    else this.#waiting.push(...spans);
    this.#sendSoon();
  }

  #sendSoon(): void {
    if (this.#isDue || this.#waiting.length === 0) return;
    this.#isDue = true;
    this.#options.timers.after(PAUSE_MILLIS, () => void this.#send());
  }

  async #send(): Promise<void> {
    const batch = this.#waiting.slice(0, BATCH);
    const status = await this.#post(batch);
    const answer = answerOf(status);
    if (answer !== "none") this.#waiting = this.#waiting.slice(batch.length);
    if (answer === "refused") this.#lost += batch.length;
    this.#tell(answer, status);
    this.#isDue = false;
    this.#sendSoon();
  }

  /** The HTTP status of the response; 0 if there was none. */
  async #post(spans: readonly Span[]): Promise<number> {
    const { endpoint, headers, authority } = this.#options;
    try {
      const response = await fetch(endpoint, {
        method: "POST",
        headers: { ...headers, "content-type": "application/json" },
        body: JSON.stringify(otlpOf(spans)),
        signal: AbortSignal.timeout(10_000),
        ...(authority === "" ? {} : { tls: { ca: Bun.file(authority) } }),
      });
      await response.arrayBuffer();
      return response.status;
    } catch {
      return 0;
    }
  }

  /** Logs only when the status changes, and omits the full URL, which may contain a password. */
  #tell(answer: Answer, status: number): void {
    if (answer === this.#last) return;
    this.#last = answer;
    const { logger, endpoint } = this.#options;
    const collector = URL.parse(endpoint)?.host ?? "";
    if (answer === "none")
      logger.log("warn", "the trace collector is unavailable: buffering traces", { collector });
    if (answer === "refused") {
      logger.log("warn", "the trace collector rejected traces: dropping them", {
        collector,
        status,
      });
    }
    if (answer !== "taken") return;
    logger.log("info", "the trace collector is accepting traces again", {
      collector,
      lost: this.#lost,
    });
    this.#lost = 0;
  }
}

type Answer = "taken" | "refused" | "none";

function answerOf(status: number): Answer {
  if (status === 0 || status === 429 || status >= 500) return "none";
  // Do not retry a request that was rejected for its content.
  return status < 300 ? "taken" : "refused";
}

const STATUS_ERROR = 2;
const KIND_INTERNAL = 1;

/** The JSON form of OTLP: a resource for each node that took part. */
export function otlpOf(spans: readonly Span[]): object {
  const byNode = Map.groupBy(spans, ({ nodeId }) => nodeId);
  return {
    resourceSpans: [...byNode].map(([nodeId, ofNode]) => ({
      resource: { attributes: pairs({ "service.name": "nl", "service.instance.id": nodeId }) },
      scopeSpans: [{ scope: { name: "nl" }, spans: ofNode.map(spanOf) }],
    })),
  };
}

const spanOf = (span: Span): object => ({
  traceId: span.traceId,
  spanId: span.spanId,
  ...(span.parentSpanId === "" ? {} : { parentSpanId: span.parentSpanId }),
  name: span.name,
  kind: KIND_INTERNAL,
  attributes: pairs(span.attributes),
  // Nanosecond timestamps exceed the precision of a number.
  startTimeUnixNano: `${Math.round(span.startMillis)}000000`,
  endTimeUnixNano: `${Math.round(span.endMillis)}000000`,
  status: span.isError ? { code: STATUS_ERROR } : {},
});

const pairs = (attributes: Readonly<Record<string, string | number>>): readonly object[] =>
  Object.entries(attributes).map(([key, value]) => ({
    key,
    value: typeof value === "number" ? { intValue: String(value) } : { stringValue: value },
  }));

/** Reads the standard OpenTelemetry environment variables. Null when tracing is not configured. */
export function collectorOf(env: Readonly<Record<string, string | undefined>>) {
  const base = env["OTEL_EXPORTER_OTLP_ENDPOINT"] ?? "";
  const exact = env["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"] ?? "";
  if (base === "" && exact === "") return null;
  const named = exact === "" ? `${base.replace(/\/+$/, "")}/v1/traces` : exact;
  const scheme = env["OTEL_EXPORTER_OTLP_INSECURE"] === "false" ? "https" : "http";
  const endpoint = named.includes("://") ? named : `${scheme}://${named}`;
  const given = env["OTEL_EXPORTER_OTLP_HEADERS"] ?? "";
  const headers = given.split(",").flatMap((pair): [string, string][] => {
    const equals = pair.indexOf("=");
    return equals <= 0 ? [] : [[pair.slice(0, equals).trim(), decoded(pair.slice(equals + 1))]];
  });
  const authority = env["OTEL_EXPORTER_OTLP_CERTIFICATE"] ?? "";
  return { endpoint, headers: Object.fromEntries(headers), authority };
}

/** Spaces and commas are URL-encoded. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text.trim());
  } catch {
    return text.trim();
  }
}
