import { addCount } from "../../lib/collections/add-count.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { isPersonalCaller } from "../../security/personal-binding.ts";
import { auditedAs, type Caller } from "../pipeline/caller.ts";
import type { WatchSink } from "../watch/subscriber.ts";
import type { WatchSession } from "../watch/watch-hub.ts";
import { hasLimits } from "./record-limits.ts";

const RETRY_MILLIS = 1_000;

/** Limits how many calls of one kind each user or personal worker has open on this node. */
export class UserGate {
  readonly #limit: number;
  readonly #noun: string;
  readonly #open = new Map<string, number>();

  constructor(limit: number, noun: string) {
    this.#limit = limit;
    this.#noun = noun;
  }

  /** Returns an idempotent release function. */
  enter(caller: Caller): Result<() => void, NlError> {
    if (!hasLimits(caller) && !isPersonalCaller(caller.principal)) return ok(() => {});
    const user = auditedAs(caller).by;
    const open = this.#open.get(user) ?? 0;
    if (open >= this.#limit) {
      const sentence = `you have ${open} ${this.#noun} on this node, which is the limit per user`;
      return failWith(
        "overloaded",
        sentence,
        "close some of them, or use another node",
        RETRY_MILLIS,
      );
    }
    addCount(this.#open, user, 1);
    let isInside = true;
    return ok(() => {
      if (isInside) addCount(this.#open, user, -1);
      isInside = false;
    });
  }

  async answer<T>(
    caller: Caller,
    run: () => Promise<Result<T, NlError>>,
  ): Promise<Result<T, NlError>> {
    const leave = this.enter(caller);
    return leave.ok ? run().finally(leave.value) : leave;
  }

  async *read<T>(
    caller: Caller,
    open: () => AsyncIterable<Result<T, NlError>>,
  ): AsyncGenerator<Result<T, NlError>> {
    const leave = this.enter(caller);
    if (!leave.ok) return yield leave;
    try {
      yield* open();
    } finally {
      leave.value();
    }
  }

  async watch(
    caller: Caller,
    sink: WatchSink,
    begin: (sink: WatchSink) => Promise<Result<WatchSession, NlError>>,
  ): Promise<Result<WatchSession, NlError>> {
    const leave = this.enter(caller);
    if (!leave.ok) return leave;
    const session = await begin({
      send: (frame) => sink.send(frame),
      end: (error) => {
        leave.value();
        sink.end(error);
      },
    });
    if (!session.ok) {
      leave.value();
      return session;
    }
    const close = (): void => {
      leave.value();
      session.value.close();
    };
    return ok({ drained: session.value.drained, close });
  }
}
