import { afterAll, expect, test } from "bun:test";
import { traceIdOf, traceParentOf } from "../model/trace-ids.ts";
import { bunTimers } from "../node/bun-platform.ts";
import { job, TestCluster } from "../state/testing/test-cluster.ts";
import { spansOf } from "./job-spans.ts";
import { collectorOf, TraceExporter } from "./trace-exporter.ts";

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

test("a collector gets every span, even after failing at first", async () => {
  const found = collectorOf({ OTEL_EXPORTER_OTLP_ENDPOINT: collector.url.href });
  const said: string[] = [];
  const exporter = new TraceExporter({
    endpoint: "",
    headers: {},
    authority: "",
    ...found,
    timers: bunTimers(),
    logger: { log: (_level, message) => void said.push(message) },
  });

  exporter.add(endedJob({}));
  while (said.length < 2) await Bun.sleep(20);

  const sent = bodies[0]?.resourceSpans.flatMap(({ scopeSpans }) => scopeSpans[0]?.spans ?? []);
  expect(sent).toHaveLength(5);
  expect(sent?.[0]).toMatchObject({ name: "job", startTimeUnixNano: "1000000000000" });
  expect(said).toEqual([
    "the trace collector is unavailable: buffering traces",
    "the trace collector is accepting traces again",
  ]);
});

test("a collector's rejection is logged once, without the credentials in its URL", async () => {
  const address = new URL(collector.url);
  address.password = "do-not-tell";
  const found = collectorOf({
    OTEL_EXPORTER_OTLP_ENDPOINT: address.href,
    OTEL_EXPORTER_OTLP_HEADERS: "Authorization=Basic%20wrong,x-odd=100%",
  });
  const said: unknown[] = [];
  const exporter = new TraceExporter({
    endpoint: "",
    headers: {},
    authority: "",
    ...found,
    timers: bunTimers(),
    logger: { log: (...line) => void said.push(line) },
  });

  exporter.add(endedJob({}));
  while (said.length === 0) await Bun.sleep(5);

  expect(found?.headers).toEqual({ Authorization: "Basic wrong", "x-odd": "100%" });
  expect(said).toEqual([
    [
      "warn",
      "the trace collector rejected traces: dropping them",
      { collector: collector.url.host, status: 401 },
    ],
  ]);
});

test("an address without a scheme uses HTTP, unless INSECURE is false", () => {
  const address = { OTEL_EXPORTER_OTLP_ENDPOINT: "localhost:4318" };
  const safe = { ...address, OTEL_EXPORTER_OTLP_INSECURE: "false" };

  expect([address, safe].map((env) => collectorOf(env)?.endpoint)).toEqual([
    "http://localhost:4318/v1/traces",
    "https://localhost:4318/v1/traces",
  ]);
});

test("without a collector in the environment there are no traces", () => {
  expect(collectorOf({ OTEL_EXPORTER_OTLP_ENDPOINT: "" })).toBeNull();
});
