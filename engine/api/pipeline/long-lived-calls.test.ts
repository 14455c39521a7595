import { describe, expect, test } from "bun:test";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { WatchService } from "../../../proto/gen/nl/v1/watch.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { PresentedCredential } from "../../security/presented-credential.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { Gate } from "./gate.ts";
import { LongLivedCalls } from "./long-lived-calls.ts";

const LIFE_MILLIS = 10_000;

/** A reader with a token that is good for ten seconds. */
function start() {
  const node = new FakeNode();
  const { clock } = node.cluster.world;
  const credential: PresentedCredential = {
    kind: "token",
    id: "t1",
    role: "admin",
    expiresAt: (clock.now() + LIFE_MILLIS) as UnixMillis,
  };
  return {
    world: node.cluster.world,
    calls: new LongLivedCalls(node.context),
    caller: { ...node.caller, credential },
  };
}

const path = WatchService.watch.path;

describe("a long-lived call", () => {
  test("ends when the token behind it expires: a watch", async () => {
    const { world, calls, caller } = start();
    const ends: NlError[] = [];
    let isOpen = true;
    const close = (): void => {
      isOpen = false;
    };
    const sink = { send: () => true, end: (why: NlError) => void ends.push(why) };
    const session = { drained: () => {}, close };
    await calls.watch(caller, { path, sink }, async () => ({ ok: true, value: session }));

    world.advance(LIFE_MILLIS - 1_000);
    expect([ends.length, isOpen]).toEqual([0, true]);
    world.advance(2_000);

    expect(ends).toMatchObject([{ code: "unauthenticated", message: "the token has expired" }]);
    expect(isOpen).toBe(false);
  });

  test("ends when the token behind it expires: a wait for a job", async () => {
    const { world, calls, caller } = start();
    const waiting = calls.answer(caller, JobsService.waitJob.path, async ({ signal }) => {
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      return { ok: true, value: "not over" };
    });

    world.advance(LIFE_MILLIS + 1_000);

    expect(await waiting).toMatchObject({ ok: false, error: { code: "unauthenticated" } });
  });

  test("sends nothing more from a source that ignores the signal, such as artifacts", async () => {
    const { world, calls, caller } = start();
    async function* endless(): AsyncGenerator<Result<string, NlError>> {
      for (;;) yield { ok: true, value: "piece" };
    }
    const items = calls.read(caller, { path, gate: new Gate(1) }, endless);
    await items.next();

    world.advance(LIFE_MILLIS + 1_000);

    expect((await items.next()).value).toMatchObject({ error: { code: "unauthenticated" } });
  });

  test("ends when the token behind it expires: the output of a job", async () => {
    const { world, calls, caller } = start();
    const endless = ({ signal }: { readonly signal: AbortSignal }) =>
      (async function* (): AsyncGenerator<Result<string, NlError>> {
        yield { ok: true, value: "begun" };
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
      })();
    const items = calls.read(caller, { path, gate: new Gate(1) }, endless);

    const first = await items.next();
    const last = items.next();
    world.advance(LIFE_MILLIS + 1_000);

    expect(first.value).toEqual({ ok: true, value: "begun" });
    expect((await last).value).toMatchObject({ ok: false, error: { code: "unauthenticated" } });
  });
});
