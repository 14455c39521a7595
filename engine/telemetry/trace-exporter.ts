import type { Logger } from "../platform/logger.ts";
import type { Timers } from "../platform/timers.ts";
import type { Span } from "./job-spans.ts";
import type { TraceSettings } from "./trace-settings.ts";

const RETRY_MILLIS_MAX = 30_000;

type Options = TraceSettings & {
  readonly timers: Timers;
  readonly logger: Logger;
  readonly onDropped: (count: number) => void;
};

/**
 * Exports spans to a collector as OTLP JSON. Jobs never wait for it: when the queue is full, newer
 * spans are dropped and counted.
 */
export class TraceExporter {
  readonly #options: Options;
  readonly #waiting: Span[] = [];
  #isDue = false;
  #last: ExportResult = "taken";
  #lost = 0;
  #isOverflowing = false;
  #failures = 0;

  constructor(options: Options) {
    this.#options = options;
  }

  add(spans: readonly Span[]): void {
    const { queueMax, delayMillis, logger } = this.#options;
    if (this.#waiting.length + spans.length <= queueMax) this.#waiting.push(...spans);
    else {
      if (!this.#isOverflowing) logger.log("warn", "the trace queue is full: dropping traces");
      this.#isOverflowing = true;
      this.#drop(spans.length);
    }
    this.#sendAfter(delayMillis);
  }

  #sendAfter(millis: number): void {
    if (this.#isDue || this.#waiting.length === 0) return;
    this.#isDue = true;
    this.#options.timers.after(millis, () => void this.#send());
  }

  async #send(): Promise<void> {
    const batch = this.#waiting.slice(0, this.#options.batchMax);
    const { status, rejected } = await this.#post(batch);
    const answer = answerOf(status);
    if (answer !== "none") this.#waiting.splice(0, batch.length);
    this.#drop(answer === "refused" ? batch.length : rejected);
    this.#failures = answer === "none" ? this.#failures + 1 : 0;
    this.#logResult(answer, status);
    this.#isDue = false;
    if (this.#waiting.length < batch.length) this.#isOverflowing = false;
    this.#sendAfter(this.#pauseMillis());
  }

  /** Retries back off, and a backlog is sent without a pause. */
  #pauseMillis(): number {
    const { batchMax, delayMillis } = this.#options;
    if (this.#failures > 0) return Math.min(1_000 * 2 ** (this.#failures - 1), RETRY_MILLIS_MAX);
    return this.#waiting.length >= batchMax ? 0 : delayMillis;
  }

  #drop(count: number): void {
    this.#lost += count;
    this.#options.onDropped(count);
  }

  /** The HTTP status (0 without a response), and the spans rejected in a partial success. */
  async #post(spans: readonly Span[]): Promise<{ status: number; rejected: number }> {
    const { endpoint, headers, tls, isCompressed, timeoutMillis, resource } = this.#options;
    const json = JSON.stringify(otlpOf(spans, resource));
    const files = Object.entries(tls).filter(([, path]) => path !== "");
    const encoding = isCompressed ? { "content-encoding": "gzip" } : {};
    try {
      const response = await fetch(endpoint, {
        method: "POST",
        headers: { ...headers, ...encoding, "content-type": "application/json" },
        body: isCompressed ? Bun.gzipSync(json) : json,
        signal: AbortSignal.timeout(timeoutMillis),
        tls: Object.fromEntries(files.map(([name, path]) => [name, Bun.file(path)])),
      });
      const rejected = /"rejectedSpans":\s*"?(\d{1,9})/.exec(await response.text())?.[1] ?? 0;
      return { status: response.status, rejected: response.ok ? Number(rejected) : 0 };
    } catch {
      return { status: 0, rejected: 0 };
    }
  }

  /** Logs only when the status changes, and omits the full URL, which may contain a password. */
  #logResult(answer: ExportResult, status: number): void {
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

type ExportResult = "taken" | "refused" | "none";

function answerOf(status: number): ExportResult {
  if (status === 0 || status === 429 || status >= 500) return "none";
  // Do not retry a request that was rejected for its content.
  return status < 300 ? "taken" : "refused";
}

const STATUS_ERROR = 2;
const KIND_INTERNAL = 1;

/** The JSON form of OTLP: a resource for each node that took part. */
function otlpOf(spans: readonly Span[], resource: TraceSettings["resource"]): object {
  const byNode = Map.groupBy(spans, ({ nodeId }) => nodeId);
  return {
    resourceSpans: [...byNode].map(([nodeId, ofNode]) => ({
      resource: { attributes: pairs({ "service.instance.id": nodeId, ...resource }) },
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
