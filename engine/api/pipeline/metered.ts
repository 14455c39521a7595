import type { Clock } from "../../platform/clock.ts";
import type { Api } from "./api.ts";

type CallMeters = { onCall(path: string, code: string, millis: number): void };

/** Wraps the API to record metrics for all calls, from both gRPC and REST. */
export function metered(api: Api, meters: CallMeters, clock: Clock): Api {
  return {
    ...api,
    async call(path, caller, request) {
      const began = clock.monotonicMillis();
      const answer = await api.call(path, caller, request);
      const code = answer.ok ? "ok" : answer.error.code;
      meters.onCall(path, code, clock.monotonicMillis() - began);
      return answer;
    },
  };
}
