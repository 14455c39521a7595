import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { formatPrincipal } from "../../security/identity.ts";
import type { Owned } from "../../security/ownership.ts";
import type { Fact } from "../../state/fact.ts";
import { ACCESS_KINDS } from "../../state/record-kinds.ts";
import type { WatchSink } from "../watch/subscriber.ts";
import type { WatchSession } from "../watch/watch-hub.ts";
import { admitAfterAll, auditDenial, authorize, reauthorize } from "./admit-caller.ts";
import type { Reader } from "./caller.ts";
import { authorOf, type Caller, rejectUnlessOwner } from "./caller.ts";
import type { ApiContext } from "./context.ts";
import { overloaded } from "./errors.ts";
import type { Gate } from "./gate.ts";
import { withPerson } from "./team-member.ts";

type LongLived = {
  readonly caller: Caller;
  readonly path: string;
  /** The ownership checks that the call has passed. */
  readonly uses: { readonly method: string; readonly object: Owned }[];
  readonly end: (why: NlError) => void;
};

/** Timer delays are limited to a few weeks, and the clock may be adjusted. */
const POLL_MILLIS = 3_600_000;

/** Tracks calls that may last for days, and ends each when its caller loses authorization. */
export class LongLivedCalls {
  readonly #context: ApiContext;
  /** Each open call, with the function that cancels its next expiry check. */
  readonly #open = new Map<LongLived, () => void>();

  constructor(context: ApiContext) {
    this.#context = context;
  }

  onFacts(facts: readonly Fact[]): void {
    if (facts.some(isAboutAccess)) this.reauthorizeAll();
    else if (facts.some(this.#context.replica.view.upward.isScheduleFact)) {
      for (const one of [...this.#open.keys()].filter(mayRelyOnSharing)) this.#reauthorize(one);
    }
  }

  /** Also called after a snapshot is installed, because no facts describe what it changed. */
  reauthorizeAll(): void {
    for (const one of [...this.#open.keys()]) this.#reauthorize(one);
  }

  #reauthorize(one: LongLived): void {
    const admitted = authorize(this.#context, one.caller, one.path);
    const rejection = admitted.ok ? rejectUses(admitted.value, one) : admitted.error;
    if (rejection === null || !this.#forget(one)) return;
    auditDenial(this.#context, one.caller, { path: one.path, rejection });
    one.end(rejection);
  }

  /** The caller for the operation. Its role may be outdated by the time it checks an owner. */
  #tracked(one: LongLived, caller: Caller, signal: AbortSignal): Reader {
    const onOwnerCheck = (method: string, object: Owned): void => {
      one.uses.push({ method, object });
      this.#reauthorize(one);
    };
    return { ...caller, signal, onOwnerCheck };
  }

  #keep(one: LongLived): void {
    const { clock, timers } = this.#context.platform;
    const { credential } = one.caller;
    if (credential === null) {
      this.#open.set(one, () => {});
      return;
    }
    // A credential expires without a log entry.
    const leftMillis = Math.max(0, credential.expiresAt - clock.now());
    const check = (): void => {
      this.#keep(one);
      this.#reauthorize(one);
    };
    this.#open.set(one, timers.after(Math.min(leftMillis, POLL_MILLIS), check));
  }

  #forget(one: LongLived): boolean {
    this.#open.get(one)?.();
    return this.#open.delete(one);
  }

  async #admit<C extends Caller>(caller: C, path: string): Promise<Result<C, NlError>> {
    const tooOften = this.#context.rates.reject(withPerson(caller, this.#context.replica.view));
    if (tooOften !== null) return err(tooOften);
    const early = authorize(this.#context, caller, path);
    return early.ok ? early : admitAfterAll(this.#context, caller, path);
  }

  /** Tracks a stream from the first requested item until the last, or until the reader leaves. */
  async *read<T>(
    reader: Reader,
    { path, gate }: { readonly path: string; readonly gate: Gate },
    open: (caller: Reader) => AsyncIterable<Result<T, NlError>>,
  ): AsyncGenerator<Result<T, NlError>> {
    const caller = await this.#admit(reader, path);
    if (!caller.ok) return yield caller;
    const leave = gate.enter();
    if (leave === null) return yield err(overloaded());
    const rejected = new AbortController();
    const one = { caller: reader, path, uses: [], end: (why: NlError) => rejected.abort(why) };
    this.#keep(one);
    try {
      const signal = AbortSignal.any([reader.signal, rejected.signal]);
      for await (const item of open(this.#tracked(one, caller.value, signal))) {
        // Not every source stops at the signal: files are read to their end.
        if (rejected.signal.aborted) break;
        if (!item.ok) auditDenial(this.#context, reader, { path, rejection: item.error });
        yield item;
      }
      if (rejected.signal.aborted) yield err(rejected.signal.reason as NlError);
    } finally {
      this.#forget(one);
      leave();
    }
  }

  /**
   * Runs a long-polling unary call that is safe to repeat. It is repeated if the caller's role
   * changed meanwhile, because the role decides what the response contains.
   */
  async answer<T>(
    original: Caller,
    path: string,
    run: (caller: Reader) => Promise<Result<T, NlError>>,
  ): Promise<Result<T, NlError>> {
    const rejected = new AbortController();
    const one = { caller: original, path, uses: [], end: (why: NlError) => rejected.abort(why) };
    const signal = AbortSignal.any([
      rejected.signal,
      ...(original.signal ? [original.signal] : []),
    ]);
    this.#keep(one);
    try {
      let caller = reauthorize(this.#context, original, path);
      while (caller.ok) {
        const before = formatPrincipal(caller.value.principal);
        const answer = await run(this.#tracked(one, caller.value, signal));
        if (rejected.signal.aborted) return err(rejected.signal.reason as NlError);
        caller = reauthorize(this.#context, original, path);
        if (caller.ok && formatPrincipal(caller.value.principal) === before) return answer;
      }
      return caller;
    } finally {
      this.#forget(one);
    }
  }

  async watch(
    original: Caller,
    { path, sink }: { readonly path: string; readonly sink: WatchSink },
    begin: (caller: Caller, sink: WatchSink) => Promise<Result<WatchSession, NlError>>,
  ): Promise<Result<WatchSession, NlError>> {
    const caller = await this.#admit(original, path);
    if (!caller.ok) return caller;
    let forget = (): void => {};
    const begun = await begin(caller.value, {
      send: (frame) => sink.send(frame),
      end: (error) => {
        forget();
        sink.end(error);
      },
    });
    if (!begun.ok) {
      auditDenial(this.#context, original, { path, rejection: begun.error });
      return begun;
    }
    const { drained, close } = begun.value;
    const end = (why: NlError): void => {
      close();
      sink.end(why);
    };
    const one = { caller: original, path, uses: [], end };
    this.#keep(one);
    forget = () => void this.#forget(one);
    return ok({
      drained,
      close: () => {
        forget();
        close();
      },
    });
  }
}

function rejectUses(caller: Caller, { uses }: LongLived): NlError | null {
  for (const { method, object } of uses) {
    const rejection = rejectUnlessOwner(caller, method, object);
    if (rejection !== null) return rejection;
  }
  return null;
}

const isAboutAccess = (fact: Fact): boolean =>
  fact.kind === "record-changed" && ACCESS_KINDS.some(({ name }) => name === fact.recordKind);

const mayRelyOnSharing = ({ caller, uses }: LongLived): boolean =>
  uses.some(({ object }) => object.principal !== authorOf(caller.principal));
