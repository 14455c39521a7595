import { threadCpuMillis } from "./cpu-time.ts";

type AnyFunction = (...args: never[]) => unknown;

/**
 * Measures the CPU time of the callbacks that a program passes to its ports. The rest of an
 * event-loop turn is the runtime's own cost, such as the sweeper of Bun's garbage collector.
 */
export class CallbackMeter {
  #isInside = false;
  #spentMillis = 0;

  /** Milliseconds since the last call. */
  take(): number {
    const spent = this.#spentMillis;
    this.#spentMillis = 0;
    return spent;
  }

  /** The same port; callbacks given to it, and to what it returns, are counted. */
  watch<T extends object>(port: T): T {
    return new Proxy(port, {
      get: (target, name) => {
        const member: unknown = Reflect.get(target, name, target);
        if (typeof member !== "function") return member;
        return (...args: readonly unknown[]) => {
          const answer: unknown = Reflect.apply(
            member,
            target,
            args.map((arg) => (typeof arg === "function" ? this.timed(arg as AnyFunction) : arg)),
          );
          const isPort = typeof answer === "object" && answer !== null;
          return isPort ? this.watch(answer) : answer;
        };
      },
    });
  }

  timed<F extends AnyFunction>(work: F): F {
    return ((...args: Parameters<F>) => {
      if (this.#isInside) return work(...args);
      this.#isInside = true;
      const from = threadCpuMillis();
      try {
        return work(...args);
      } finally {
        this.#isInside = false;
        this.#spentMillis += threadCpuMillis() - from;
      }
    }) as F;
  }
}
