import { describe, expect, test } from "bun:test";
import { JobsService, type SubmitStreamResponse } from "../../../../proto/gen/nl/v1/jobs.ts";
import { err, ok } from "../../../lib/result.ts";
import { FEATURE_LEVEL } from "../../../model/feature-level.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import { SPEC_BYTES_MAX } from "../../../model/job-spec.ts";
import { encodeSpec } from "../../../state/jobs/spec-codec.ts";
import { nodeInfo } from "../../../state/testing/test-cluster.ts";
import { declaredMethod } from "../../operations/registry.ts";
import { createApi } from "../../pipeline/api.ts";
import type { Caller } from "../../pipeline/caller.ts";
import { overloaded } from "../../pipeline/errors.ts";
import { FakeNode } from "../../testing/fake-node.ts";
import { specOf, value } from "../../testing/live-cluster.ts";
import { SubmitPipe } from "./submit-stream.ts";

const spec = encodeSpec(specOf("hold"));
const big = encodeSpec({ ...specOf("hold"), labels: { pad: "x".repeat(200) } });

const id = (n: number): string => String(n).padStart(12, "0");

class Channel {
  readonly responses: SubmitStreamResponse[] = [];
  isPaused = false;
  pauses = 0;
  hasEnded = false;
  timesOver = 0;
  isSlow = false;

  pause(): void {
    this.isPaused = true;
    this.pauses += 1;
  }
  resume(): void {
    this.isPaused = false;
  }
  send(response: SubmitStreamResponse): boolean {
    this.responses.push(response);
    return !this.isSlow;
  }
  end(): void {
    this.hasEnded = true;
  }
  /** Every answer, the coalesced ones too. */
  get answers(): readonly SubmitStreamResponse[] {
    return this.responses.flatMap((response) => [response, ...response.more]);
  }
}

function open(
  node: FakeNode,
  caller: Caller = node.caller,
): { readonly pipe: SubmitPipe; readonly channel: Channel } {
  const channel = new Channel();
  const { context } = node;
  const onEnd = (): void => {
    channel.timesOver += 1;
  };
  return {
    channel,
    pipe: new SubmitPipe({
      context,
      caller,
      submitJobs: declaredMethod(JobsService.submitJobs),
      channel,
      onEnd,
    }),
  };
}

async function until(node: FakeNode, reached: () => boolean): Promise<void> {
  for (let i = 0; i < 2_000 && !reached(); i++) {
    await new Promise<void>((resolve) => setImmediate(resolve));
    node.cluster.world.advance(1);
  }
  expect(reached()).toBe(true);
}

describe("a submit stream", () => {
  test("puts concurrent requests in one entry, and their responses in one frame", async () => {
    const node = new FakeNode();
    const { pipe, channel } = open(node);
    const before = node.context.replica.view.appliedIndex;

    for (let n = 1; n <= 100; n++) pipe.receive({ sequence: n, jobs: [{ jobId: id(n), spec }] });
    await until(node, () => channel.answers.length === 100);

    expect(node.context.replica.view.appliedIndex).toBe((before + 1) as never);
    expect(channel.responses).toHaveLength(1);
    expect(channel.answers.map(({ sequence }) => sequence)).toEqual(
      Array.from({ length: 100 }, (_, i) => i + 1),
    );
  });

  test("answers a request when each of its jobs is answered, good or bad", async () => {
    const node = new FakeNode();
    const { pipe, channel } = open(node);

    pipe.receive({
      sequence: 1,
      jobs: [
        { jobId: id(1), spec },
        { jobId: "not an id", spec },
        { jobId: id(2), spec: new Uint8Array([1, 2, 3]) },
      ],
    });
    pipe.receive({ sequence: 2, jobs: [] });
    await until(node, () => channel.answers.length === 2);

    const outcomes = channel.answers.find(({ sequence }) => sequence === 1)?.outcomes ?? [];
    expect(outcomes.map((outcome) => outcome.failure?.code)).toEqual([
      undefined,
      "invalid_argument",
      "invalid_spec",
    ]);
  });

  test("is paused, not rejected, when the log cannot keep up", async () => {
    const node = new FakeNode({ replica: { maxWaitingProposals: 1 } });
    const { pipe, channel } = open(node);

    for (let n = 0; n < 6_000; n++)
      pipe.receive({ sequence: n, jobs: [{ jobId: id(n), spec: big }] });
    const wasPaused = channel.isPaused;
    await until(node, () => channel.answers.length === 6_000);

    expect(wasPaused).toBe(true);
    expect(channel.isPaused).toBe(false);
    expect(channel.answers.every(({ outcomes }) => outcomes[0]?.failure === undefined)).toBe(true);
    expect(node.context.replica.view.jobs.size).toBe(6_000);
  });

  test("is not rejected when a remote leader is temporarily overloaded", async () => {
    const node = new FakeNode({ size: 3, follows: true });
    const outcome = { jobId: id(1), index: 7, existed: false, failure: undefined };
    const accepted = JobsService.submitJobs.responseSerialize({ outcomes: [outcome] });
    node.answerHop = () => (node.hops.length < 3 ? err(overloaded()) : ok(accepted));
    const { pipe, channel } = open(node);

    pipe.receive({ sequence: 1, jobs: [{ jobId: id(1), spec }] });
    await until(node, () => channel.answers.length === 1);

    expect(channel.answers[0]?.outcomes).toEqual([outcome]);
  });

  test("is paused while the client does not read responses", async () => {
    const node = new FakeNode();
    const { pipe, channel } = open(node);
    channel.isSlow = true;

    pipe.receive({ sequence: 1, jobs: [{ jobId: id(1), spec }] });
    await until(node, () => channel.isPaused);
    pipe.drained();

    expect(channel.isPaused).toBe(false);
  });

  test("ends once everything is answered, not before", async () => {
    const node = new FakeNode();
    const { pipe, channel } = open(node);

    pipe.receive({ sequence: 1, jobs: [{ jobId: id(1), spec }] });
    pipe.end();
    const early = channel.hasEnded;
    await until(node, () => channel.hasEnded);

    pipe.stop();
    expect(early).toBe(false);
    expect(channel.answers).toHaveLength(1);
    expect(channel.timesOver).toBe(1);
  });

  test("proposes nothing after its client disconnects", async () => {
    const node = new FakeNode();
    const { pipe } = open(node);

    pipe.receive({ sequence: 1, jobs: [{ jobId: id(1), spec }] });
    pipe.stop();
    node.cluster.world.advance(100);
    await Promise.resolve();

    expect(node.context.replica.view.jobs.size).toBe(0);
  });

  test("accepts no more jobs once its caller loses permission to submit", async () => {
    const node = new FakeNode();
    node.apply({ kind: "register-node", node: nodeInfo(1, { featureLevel: FEATURE_LEVEL }) });
    node.apply({ kind: "raise-feature-level", featureLevel: FEATURE_LEVEL });
    const expiresAt = (node.context.platform.clock.now() + 60_000) as UnixMillis;
    const credential = { kind: "certificate", id: "1", role: "admin", expiresAt } as const;
    const bob = { kind: "user", name: "bob", role: "admin" } as const;
    const streams = [
      open(node, { ...node.caller, credential }),
      open(node, { ...node.caller, principal: bob }),
    ];
    const submit = async (n: number): Promise<readonly unknown[]> => {
      streams.forEach(({ pipe }, i) => {
        pipe.receive({ sequence: n, jobs: [{ jobId: id(10 * n + i), spec }] });
      });
      await until(node, () => streams.every(({ channel }) => channel.answers.length === n));
      return streams.map(({ channel }) => channel.answers.at(-1)?.outcomes[0]?.failure?.code);
    };

    const before = await submit(1);
    node.apply({ kind: "set-user", name: "bob", role: "viewer", disabled: null });
    node.cluster.world.advance(60_000);
    const after = await submit(2);

    expect(before).toEqual([undefined, undefined]);
    expect(after).toEqual(["unauthenticated", "forbidden"]);
    expect(node.context.replica.view.jobs.size).toBe(2);
  });

  test("is authorized by the credential's role once the user record is removed", async () => {
    const node = new FakeNode();
    node.apply({ kind: "register-node", node: nodeInfo(1, { featureLevel: FEATURE_LEVEL }) });
    node.apply({ kind: "raise-feature-level", featureLevel: FEATURE_LEVEL });
    node.apply({ kind: "set-user", name: "bob", role: "submitter", disabled: null });
    const bob = { kind: "user", name: "bob", role: "viewer" } as const;
    const channel = new Channel();
    const api = createApi(node.context);
    api.start();
    const opened = api.submitStream({ ...node.caller, principal: bob }, channel);
    node.apply({ kind: "set-user", name: "bob", role: "viewer", disabled: null });

    value(opened).receive({ sequence: 1, jobs: [{ jobId: id(1), spec }] });
    await until(node, () => channel.answers.length === 1);

    expect(channel.answers[0]?.outcomes[0]?.failure?.code).toBe("forbidden");
  });

  test("rejects an oversized spec with a specific error", async () => {
    const node = new FakeNode();
    const { pipe, channel } = open(node);

    pipe.receive({
      sequence: 1,
      jobs: [{ jobId: id(1), spec: new Uint8Array(SPEC_BYTES_MAX + 1) }],
    });
    await until(node, () => channel.answers.length === 1);

    expect(channel.answers[0]?.outcomes[0]?.failure?.code).toBe("too_large");
  });
});
