import { expect, test } from "bun:test";
import type { NodeId } from "../model/ids.ts";
import type { Replica } from "../replica/replica.ts";
import { TestCluster } from "../state/testing/test-cluster.ts";
import { startTraces } from "./node-telemetry.ts";

test("a leader that replays its log after a restart exports no old traces", async () => {
  const first = Promise.withResolvers<string>();
  const collector = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    async fetch(request) {
      first.resolve(await request.text());
      return new Response("{}");
    },
  });
  const cluster = new TestCluster({ nodes: 1 });
  const heard: Parameters<Replica["listen"]>[0][] = [];
  const end = (number: number): void => {
    cluster.submit(number, { name: `job-${number}` });
    cluster.assign(number);
    const { facts } = cluster.report(number, { end: "exited", exitCode: 0 });
    for (const { onFacts } of heard) onFacts?.(facts, cluster.state);
  };
  const startedAt = cluster.now + 1;
  startTraces({
    nodeId: "n1" as NodeId,
    replica: {
      listen: (listener) => {
        heard.push(listener);
        return () => undefined;
      },
      status: () => ({ role: "leader" }) as ReturnType<Replica["status"]>,
    },
    clock: { now: () => startedAt } as never,
    timers: {
      after: (_millis, work) => {
        queueMicrotask(work);
        return () => undefined;
      },
      soon: queueMicrotask,
    },
    logger: { log: () => undefined },
    onDropped: () => undefined,
    env: { OTEL_EXPORTER_OTLP_ENDPOINT: collector.url.href },
  });

  end(1);
  cluster.wait(1);
  end(2);
  const sent = await first.promise;
  await collector.stop(true);

  expect(sent).toContain("job-2");
  expect(sent).not.toContain("job-1");
});
