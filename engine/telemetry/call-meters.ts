import { Counter, Histogram, type Registry } from "prom-client";

const CALL_SECONDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.5, 1, 5, 30];

/** Calls that this node answered, over gRPC and REST alike. */
export function callMeters(register: Registry) {
  const registers = [register];
  const requests = new Counter({
    name: "nl_rpc_requests_total",
    help: "Calls by method and outcome",
    registers,
    labelNames: ["method", "code"],
  });
  const seconds = new Histogram({
    name: "nl_rpc_latency_seconds",
    help: "Call latency in seconds",
    registers,
    labelNames: ["method"],
    buckets: CALL_SECONDS,
  });
  const auth = new Counter({
    name: "nl_auth_attempts_total",
    help: "Authentication attempts over HTTP",
    registers,
    labelNames: ["result"],
  });
  const rejected = new Counter({
    name: "nl_access_refusals_total",
    registers,
    help: "Calls rejected as unauthenticated or forbidden",
    labelNames: ["code"],
  });
  const limited = new Counter({
    name: "nl_rate_limit_hits_total",
    help: "Calls rejected by the rate limit",
    registers,
  });
  return {
    /** `path` must be that of an existing method; `code` is `ok` or the error code. */
    onCall(path: string, code: string, millis: number): void {
      const method = path.slice(path.lastIndexOf(".") + 1);
      requests.inc({ method, code });
      seconds.observe({ method }, millis / 1000);
    },
    onLimited: (): void => limited.inc(),
    onDenied: (code: string): void => rejected.inc({ code }),
    onIdentified: (isKnown: boolean): void => auth.inc({ result: isKnown ? "ok" : "refused" }),
  };
}
