import { afterAll, expect, test } from "bun:test";
import { traceIdOf, traceParentOf } from "../model/jobs/trace-ids.ts";
import { bunTimers } from "../node/bun-platform.ts";
import { job, TestCluster } from "../state/testing/test-cluster.ts";
import { spansOf } from "./job-spans.ts";
import { TraceExporter } from "./trace-exporter.ts";
import { isExported, traceSettingsOf } from "./trace-settings.ts";

type Body = {
  readonly resourceSpans: readonly {
    readonly scopeSpans: readonly { readonly spans: readonly Sent[] }[];
  }[];
};
type Sent = {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly name: string;
  readonly startTimeUnixNano: string;
};

/** A mock collector that fails the first request. */
const bodies: Body[] = [];
let calls = 0;
const collector = Bun.serve({
  port: 0,
  hostname: "127.0.0.1",
  async fetch(request) {
    if (request.headers.get("authorization") === "Basic wrong") {
      return new Response(null, { status: 401 });
    }
    calls += 1;
    if (calls === 1) return new Response(null, { status: 503 });
    bodies.push((await request.json()) as Body);
    return new Response("{}");
  },
});
afterAll(() => collector.stop(true));

const PARENT = `00-${"ab".repeat(16)}-${"cd".repeat(8)}-01`;

function endedJob(env: Readonly<Record<string, string>>) {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.submit(1, { env });
  cluster.wait(100);
  cluster.assign(1);
  const startedAt = cluster.now;
  cluster.report(1, { phase: "running", startedAt });
  cluster.wait(5_000);
  cluster.report(1, { end: "exited", exitCode: 3, startedAt, finishedAt: cluster.now });
  const attempts = cluster.state.attemptsOf(job(1));
  return spansOf({ job: cluster.job(1), attempts, spec: { name: "x", env }, leaderId: "n2" });
}

test("a trace follows a job across nodes and propagates to its program", () => {
  const spans = endedJob({});
  const attempt = spans.find(({ name }) => name === "attempt");

  expect(spans.map(({ name }) => name)).toEqual(["job", "place", "attempt", "start", "run"]);
  expect(spans.map(({ nodeId }) => nodeId)).toEqual(["n2", "n2", "n1", "n1", "n1"]);
  expect(new Set(spans.map(({ traceId }) => traceId)).size).toBe(1);
  expect(spans[0]).toMatchObject({ isError: true, attributes: { "nl.job.exit_code": 3 } });
  expect(traceParentOf(traceIdOf(job(1), {}), `${job(1)}.1`)).toBe(
    `00-${spans[0]?.traceId}-${attempt?.spanId}-01`,
  );
});

test("a job from a traced submitter is a child of the submitter's span", () => {
  const [whole] = endedJob({ TRACEPARENT: PARENT });

  expect(whole).toMatchObject({ traceId: "ab".repeat(16), parentSpanId: "cd".repeat(8) });
});

test("a job whose submitter is not sampled is exported only with always_on", () => {
  const unsampled = { TRACEPARENT: PARENT.replace(/01$/, "00") };

  expect([{}, { TRACEPARENT: PARENT }, unsampled].map((env) => isExported(env, {}))).toEqual([
    true,
    true,
    false,
  ]);
  expect(isExported(unsampled, { OTEL_TRACES_SAMPLER: "always_on" })).toBe(true);
});

/** An exporter whose pauses are recorded and skipped. */
function exporterOf(env: Record<string, string>) {
  const { settings } = traceSettingsOf({ OTEL_EXPORTER_OTLP_ENDPOINT: collector.url.href, ...env });
  if (settings === null) throw new Error("tracing is off");
  const seen = { lines: [] as unknown[][], pauses: [] as number[], dropped: 0 };
  const timers = bunTimers();
  const exporter = new TraceExporter({
    ...settings,
    timers: {
      soon: queueMicrotask,
      after: (millis, work) => {
        seen.pauses.push(millis);
        return timers.after(0, work);
      },
    },
    logger: { log: (...line) => void seen.lines.push(line) },
    onDropped: (count) => {
      seen.dropped += count;
    },
  });
  return { exporter, seen };
}

test("a collector gets every span, even after failing at first", async () => {
  const { exporter, seen } = exporterOf({});

  exporter.add(endedJob({}));
  while (seen.lines.length < 2) await Bun.sleep(5);

  const sent = bodies[0]?.resourceSpans.flatMap(({ scopeSpans }) => scopeSpans[0]?.spans ?? []);
  expect(sent).toHaveLength(5);
  expect(sent?.[0]).toMatchObject({ name: "job", startTimeUnixNano: "1000000000000" });
  expect(seen.lines.map(([, message]) => message)).toEqual([
    "the trace collector is unavailable: buffering traces",
    "the trace collector is accepting traces again",
  ]);
});

test("a burst is sent without pauses, retries back off, and an overflow is counted", async () => {
  const statuses = [503, 503, 503];
  let received = 0;
  using busy = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    async fetch(request) {
      const text = Buffer.from(Bun.gunzipSync(await request.arrayBuffer())).toString();
      const status = statuses.pop() ?? 200;
      if (status === 200) received += text.split('"spanId"').length - 1;
      return new Response(null, { status });
    },
  });
  const { exporter, seen } = exporterOf({
    OTEL_EXPORTER_OTLP_ENDPOINT: busy.url.href,
    OTEL_EXPORTER_OTLP_COMPRESSION: "gzip",
    OTEL_BSP_MAX_QUEUE_SIZE: "2560",
  });
  const spans = endedJob({});

  for (let jobs = 0; jobs < 600; jobs++) exporter.add(spans);
  while (received < 2_560) await Bun.sleep(5);

  expect(seen.pauses).toEqual([1_000, 1_000, 2_000, 4_000, 0, 0, 0, 0]);
  expect(seen.dropped).toBe(440);
  expect(seen.lines[0]).toEqual(["warn", "the trace queue is full: dropping traces"]);
});

test("a collector's rejection is logged once, without the credentials in its URL", async () => {
  const address = new URL(collector.url);
  address.password = "do-not-tell";
  const { exporter, seen } = exporterOf({
    OTEL_EXPORTER_OTLP_ENDPOINT: address.href,
    OTEL_EXPORTER_OTLP_HEADERS: "Authorization=overridden",
    OTEL_EXPORTER_OTLP_TRACES_HEADERS: "Authorization=Basic%20wrong,x-odd=100%",
  });

  exporter.add(endedJob({}));
  while (seen.lines.length === 0) await Bun.sleep(5);

  const fields = { collector: collector.url.host, status: 401 };
  expect(seen.lines).toEqual([
    ["warn", "the trace collector rejected traces: dropping them", fields],
  ]);
  expect(seen.dropped).toBe(5);
});

test.each<[Record<string, string>, object | null, string]>([
  [{}, { endpoint: "https://otel:4318/v1/traces" }, ""],
  [{ OTEL_EXPORTER_OTLP_INSECURE: "true" }, { endpoint: "http://otel:4318/v1/traces" }, ""],
  [
    { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: "localhost:1/x" },
    { endpoint: "http://localhost:1/x" },
    "",
  ],
  [{ OTEL_EXPORTER_OTLP_ENDPOINT: "" }, null, ""],
  [{ OTEL_SDK_DISABLED: "TRUE" }, null, ""],
  [{ OTEL_TRACES_EXPORTER: "none" }, null, ""],
  [{ OTEL_TRACES_EXPORTER: "zipkin" }, null, "OTEL_TRACES_EXPORTER"],
  [{ OTEL_EXPORTER_OTLP_PROTOCOL: "grpc" }, null, "OTEL_EXPORTER_OTLP_PROTOCOL"],
  [{ OTEL_TRACES_SAMPLER: "traceidratio" }, {}, "OTEL_TRACES_SAMPLER"],
  [{ OTEL_BSP_SCHEDULE_DELAY: "5s" }, { delayMillis: 1_000 }, "OTEL_BSP_SCHEDULE_DELAY"],
  [{ OTEL_PROPAGATORS: "b3", OTEL_METRICS_EXPORTER: "none" }, {}, "OTEL_PROPAGATORS"],
  [
    { OTEL_SERVICE_NAME: "jobs", OTEL_RESOURCE_ATTRIBUTES: "service.name=x,team=a%20b" },
    { resource: { "service.name": "jobs", team: "a b" } },
    "",
  ],
])("%j is obeyed, or named in a warning", (env, settings, named) => {
  const found = traceSettingsOf({ OTEL_EXPORTER_OTLP_ENDPOINT: "otel:4318", ...env });

  expect(found).toMatchObject({ settings });
  expect(found.warnings.map((warning) => /^\w+/.exec(warning)).join()).toBe(named);
});
