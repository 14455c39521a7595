import type { Client as Channel, ClientUnaryCall, ServiceError } from "@grpc/grpc-js";
import { ClusterService } from "../../proto/gen/nl/v1/cluster.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { type ErrorCode, type NlError, nlError } from "../model/error-code.ts";
import { OPERATIONS_BY_PATH } from "../model/operations.ts";
import {
  type CallError,
  callError,
  hadNoEffect,
  mayPass,
  unreachable,
  withDoubt,
} from "./call-error.ts";
import { type Answer, CallsTogether, type Rpc } from "./calls-together.ts";
import { cancelWith } from "./cancel-with.ts";
import type { NodePool } from "./node-pool.ts";
import { pause, roundPause } from "./pause.ts";

/** Ids are remembered longer than any client repeats them. */
const RETRY_MILLIS_MAX = 60_000;
/**
 * A cluster without room is not helped by patience: the caller is told soon. Until then a node that
 * is only low on disk itself has given leadership away.
 */
export const FULL_MILLIS_MAX = 2_000;
const FULL: ReadonlySet<ErrorCode> = new Set<ErrorCode>(["overloaded", "low_disk"]);
/** Who only reads hears of no newcomer: so often the members are asked for. */
const POLL_MILLIS = 30_000;
/** Many processes that start together have all made their connections by then. */
const CROWD_MILLIS_MAX = 10_000;
const CROWD_PAUSE_MILLIS = 500;
/** A read is worth less patience than a write that must not be lost, or than a wait for a job. */
const READ_LEADERLESS_MILLIS_MAX = 10_000;
/** Longer than a commit may take (5 s), shorter than anybody's patience with a frozen node. */
const TRY_MILLIS_MAX = 7_000;
/** A call that lasted so long had a living node: a silent one is noticed before. */
export const HEARD_MILLIS = 2_500;
/** Says who leads, in the trailer of a call that needed a hop. */
const LEADER_TRAILER = "nl-leader";

export type { Rpc };

export type Traits = {
  /** `read`, `write` (idempotent by its id) or `once`: never repeated when it may have happened. */
  readonly kind: "read" | "write" | "once";
  /** Of one try; 0 = the usual. */
  readonly tryMillis: number;
  readonly signal: AbortSignal | null;
  /** True: made thousands of times at once, of a method that the leader answers. */
  readonly isOneOfMany?: boolean;
  /** Told when a try of a write was left open, also if a later one is answered. */
  readonly onDoubt?: (doubt: NlError) => void;
};

// Released exports. Calls within nl take their kind from the table of operations instead.
export const READ: Traits = { kind: "read", tryMillis: 0, signal: null };
export const WRITE: Traits = { kind: "write", tryMillis: 0, signal: null };
export const ONE_OF_MANY: Traits = { ...WRITE, isOneOfMany: true };
export const ONCE: Traits = { kind: "once", tryMillis: 0, signal: null };

const TRAITS_BY_RETRY = { safe: READ, idempotent: WRITE, never: ONCE };

/** One call with all its tries. `doubt`: a write whose outcome one of them left open. */
type Effort = {
  readonly traits: Traits;
  startedAt: number;
  tries: number;
  doubt: NlError | null;
  /** How long the last try took. */
  lastedMillis: number;
  /** Nodes are there, and take no more connections at the moment. */
  isCrowded: boolean;
};

/** Calls with one answer, repeated on other nodes for as long as that is safe and useful. */
export class UnaryCalls {
  readonly #pool: NodePool;
  readonly #timeoutMillis: number;
  #lookedAt = performance.now();
  readonly #together = new CallsTogether();

  constructor(pool: NodePool, requestTimeoutMillis: number) {
    this.#pool = pool;
    this.#timeoutMillis = Math.min(requestTimeoutMillis, RETRY_MILLIS_MAX);
  }

  /** The RPC's row in the table of operations decides whether it is retried, unless `kind` is given. */
  async call<Req, Res>(
    rpc: Rpc<Req, Res>,
    request: Req,
    overrides: Partial<Traits> = {},
  ): Promise<Result<Res, NlError>> {
    const retry = OPERATIONS_BY_PATH.get(rpc.path)?.retry ?? "never";
    const traits = { ...TRAITS_BY_RETRY[retry], ...overrides };
    const bytes = encode(rpc, request);
    if (!bytes.ok) return bytes;
    const effort: Effort = {
      traits,
      startedAt: performance.now(),
      tries: 0,
      doubt: null,
      lastedMillis: 0,
      isCrowded: false,
    };
    for (;;) {
      const address = this.#pool.nearest();
      const triedAt = performance.now();
      const left = this.#timeoutMillis - (triedAt - effort.startedAt);
      const answer = await this.#tryOnce(rpc, bytes.value, { traits, address, left });
      if (answer.ok) {
        this.#pool.answered();
        this.#lookAround();
        return answer;
      }
      count(effort, answer.error, performance.now() - triedAt);
      const final = await this.#prepareNext(answer, address, effort);
      if (final === null) continue;
      return err(withDoubt(effort.doubt, asMeant(final, traits, address)));
    }
  }

  /** Learns of nodes that have joined: one day they may be all that is left. */
  #lookAround(): void {
    const now = performance.now();
    if (now - this.#lookedAt < POLL_MILLIS) return;
    this.#lookedAt = now;
    void this.call(ClusterService.getStatus, {}).then((status) => {
      if (!status.ok) return;
      this.#pool.learn(status.value.peers.map(({ address }) => address).filter(Boolean));
    });
  }

  /** Null when the call is to be made again, after whatever pause is due. */
  async #prepareNext(failure: CallError, address: string, effort: Effort): Promise<NlError | null> {
    const { traits, tries } = effort;
    if (traits.signal?.aborted === true) return stopped();
    if (!this.#mayRepeat(failure, effort)) return this.#explained(failure);
    this.#pool.repeats(asMeant(failure.error, traits, address), effort.startedAt);
    if (failure.error.code !== "overloaded") this.#pool.moveOn(address);
    if (this.#neverConnected(tries)) return this.#standInLine(failure, effort);
    await this.#breathe(failure.error, tries, traits.signal);
    return null;
  }

  /** Null after a pause, when nobody was reached only because too many come at the same time. */
  async #standInLine(failure: CallError, effort: Effort): Promise<NlError | null> {
    const isPatient = performance.now() - effort.startedAt < CROWD_MILLIS_MAX;
    if (!effort.isCrowded || !isPatient) {
      const why = await this.#explained(failure);
      effort.isCrowded = why.code === "overloaded";
      if (!effort.isCrowded || !isPatient) return why;
    }
    await pause(CROWD_PAUSE_MILLIS * effort.tries * Math.random(), effort.traits.signal);
    return null;
  }

  async #tryOnce<Res>(
    rpc: Rpc<never, Res>,
    request: Buffer,
    how: { readonly traits: Traits; readonly address: string; readonly left: number },
  ): Promise<Answer<Res>> {
    const connected = this.#pool.connected(how.address, how.left);
    const channel = connected instanceof Promise ? await connected : connected;
    if (channel === undefined) {
      return { ok: false, error: unreachable([how.address], ""), told: false };
    }
    const { tryMillis } = how.traits;
    const millis = tryMillis || Math.min(TRY_MILLIS_MAX, Math.max(how.left, 1));
    const send = <Answered>(to: Rpc<never, Answered>, bytes: Buffer) =>
      this.#send(channel, to, { ...how, request: bytes, millis });
    return how.traits.isOneOfMany === true
      ? this.#together.try(rpc, request, { address: how.address, send })
      : send(rpc, request);
  }

  #send<Res>(
    channel: Channel,
    rpc: Rpc<never, Res>,
    how: {
      readonly request: Buffer;
      readonly traits: Traits;
      readonly address: string;
      readonly millis: number;
    },
  ): Promise<Answer<Res>> {
    return new Promise((resolve) => {
      const call = channel.makeUnaryRequest(
        rpc.path,
        asIs,
        rpc.responseDeserialize,
        how.request,
        { deadline: Date.now() + how.millis },
        (failure: ServiceError | null, response?: Res) => {
          if (failure === null && response !== undefined) resolve(ok(response));
          else if (failure !== null) resolve({ ok: false, ...callError(failure, how.address) });
        },
      );
      this.#learnLeader(call);
      const { signal } = how.traits;
      if (signal !== null) {
        call.on("status", cancelWith(signal, call));
      }
    });
  }

  #learnLeader(call: ClientUnaryCall): void {
    call.on("status", (status) => {
      const [leader] = status.metadata.get(LEADER_TRAILER);
      if (typeof leader === "string") this.#pool.prefer(leader);
    });
  }

  #mayRepeat({ error }: CallError, { traits, startedAt, lastedMillis }: Effort): boolean {
    const spentMillis = performance.now() - startedAt;
    // A node waits a while for a leader before it says that there is none. Cut short, the same
    // question would end in doubt about what is certain now: that nothing has happened.
    const neededMillis = error.code === "no_leader" ? lastedMillis : 0;
    if (this.#pool.isClosed || spentMillis + neededMillis >= this.#timeoutMillis) return false;
    if (FULL.has(error.code) && spentMillis >= FULL_MILLIS_MAX) return false;
    if (error.code === "low_disk") return true;
    if (traits.kind === "once") return hadNoEffect(error);
    const isLeaderless = error.code === "no_leader" && spentMillis >= READ_LEADERLESS_MILLIS_MAX;
    if (traits.kind === "read" && !mayLast(traits) && isLeaderless) return false;
    return mayPass(error);
  }

  /** Each address was tried and nobody was ever there: waiting would not help. */
  #neverConnected(tries: number): boolean {
    return !this.#pool.hasConnected && tries >= this.#pool.addresses.length;
  }

  async #explained({ error, told }: CallError): Promise<NlError> {
    if (told || error.code !== "unreachable" || this.#pool.isClosed) return error;
    return this.#pool.diagnose();
  }

  /** The other addresses are tried at once; after each round there is a pause that grows. */
  #breathe(error: NlError, tries: number, signal: AbortSignal | null): Promise<void> {
    if (error.code === "overloaded") {
      const advised = Math.max(error.retryAfterMillis, 1);
      return pause(advised * (0.5 + Math.random()), signal);
    }
    const { length } = this.#pool.addresses;
    const isNewRound = tries % length === 0;
    return isNewRound ? pause(roundPause(tries / length), signal) : Promise.resolve();
  }
}

function count(effort: Effort, error: NlError, lastedMillis: number): void {
  effort.tries += 1;
  effort.lastedMillis = lastedMillis;
  if (error.code === "indefinite" && effort.traits.kind === "write") {
    effort.doubt = error;
    effort.traits.onDoubt?.(error);
  }
  // A read that may last was heard and waited on: patience begins anew.
  const isWait = effort.traits.kind === "read" && mayLast(effort.traits);
  if (isWait && lastedMillis > HEARD_MILLIS) effort.startedAt = performance.now();
}

const mayLast = ({ tryMillis }: Traits): boolean => tryMillis > TRY_MILLIS_MAX;

/** Nothing can come of a read that nobody waits for any more. */
function asMeant(error: NlError, { kind }: Traits, address: string): NlError {
  if (kind !== "read" || error.code !== "indefinite") return error;
  return nlError(
    "unreachable",
    `${address} did not answer in time`,
    "a majority of the servers must be up and reach each other: nl status",
  );
}

const stopped = (): NlError => nlError("timed_out", "the wait was given up", "ask again");

const asIs = (bytes: Buffer): Buffer => bytes;

/** Once for all tries. The codec throws at a number that no message can carry. */
function encode<Req, Res>(rpc: Rpc<Req, Res>, request: Req): Result<Buffer, NlError> {
  try {
    return ok(rpc.requestSerialize(request));
  } catch (error) {
    return err(nlError("invalid_argument", `the request cannot be sent: ${String(error)}`));
  }
}
