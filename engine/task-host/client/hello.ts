import { type status as Code, Metadata } from "@grpc/grpc-js";
import type { TaskHostClient, TaskHostHelloResponse } from "../../../proto/gen/nl/v1/task_host.ts";
import { err, ok, type Result } from "../../lib/result.ts";

type Drivers = TaskHostHelloResponse["drivers"];

type Watch = {
  readonly known: Drivers;
  readonly intervalMillis: number;
  readonly onChange: (drivers: Drivers) => void;
};

/** The response waits for a probe of every driver, and a Docker daemon may hang. */
const HELLO_MILLIS = 15_000;

export function hello(wire: TaskHostClient): Promise<Result<TaskHostHelloResponse, Code>> {
  const options = { deadline: Date.now() + HELLO_MILLIS };
  return new Promise((resolve) => {
    wire.hello({ nodeId: "", storeId: "" }, new Metadata(), options, (error, response) =>
      resolve(error === null ? ok(response) : err(error.code)),
    );
  });
}

/**
 * Reports driver changes since `known` once two checks agree. If the only Docker daemon is
 * reported as gone, every job that waits for it fails, although it may only be restarting.
 * Returns a function that stops watching.
 */
export function watchDrivers(wire: TaskHostClient, watch: Watch): () => void {
  let reported = JSON.stringify(watch.known);
  let seen = reported;
  let isStopped = false;
  const check = async (): Promise<void> => {
    const answer = await hello(wire);
    if (!answer.ok || isStopped) return;
    const { drivers } = answer.value;
    const before = seen;
    seen = JSON.stringify(drivers);
    if (seen === reported || seen !== before) return;
    reported = seen;
    watch.onChange(drivers);
  };
  const timer = setInterval(() => void check(), watch.intervalMillis);
  return () => {
    isStopped = true;
    clearInterval(timer);
  };
}
