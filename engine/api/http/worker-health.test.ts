import { expect, test } from "bun:test";
import { workerHealth } from "./worker-health.ts";

test("a worker is ready while it can reach a leader, and serves no dashboard", async () => {
  let isLed = true;
  const app = workerHealth(() => isLed);
  const arrival = { onLoopback: true, identified: () => {}, lastsLong: () => {} };
  const callApi = async (path: string) =>
    (await app(new Request(`http://127.0.0.1${path}`), arrival)).status;
  const before = await callApi("/health/ready");

  isLed = false;

  expect([
    before,
    await callApi("/ready"),
    await callApi("/health"),
    await callApi("/metrics"),
  ]).toEqual([...[200, 503, 200, 404]]);
});
