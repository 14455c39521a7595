import { describe, expect, test } from "bun:test";
import { following } from "../../model/ids.ts";
import { mayStillUse } from "../access/owner-rights.ts";
import type { CommandBody } from "../command.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { job, START, specWith, TestCluster } from "../testing/test-cluster.ts";
import { SECRET, type Secret } from "./secret.ts";

type SetSecret = Extract<CommandBody, { kind: "set-secret" }>;

const newSecret = (change: Partial<SetSecret> = {}): SetSecret => ({
  kind: "set-secret",
  name: "db",
  sealed: "one",
  sealedBy: "ca",
  users: [],
  mayChangeAny: false,
  ...change,
});

function cluster() {
  const inner = new TestCluster();
  return {
    as: (user: string, body: CommandBody) =>
      inner.change(body, { principal: `user/${user}` }).outcomes[0],
    secret(name = "db"): Secret {
      const secret = inner.state.records(SECRET).get(name);
      if (secret === undefined) throw new Error(`no secret ${name}`);
      return secret;
    },
    state: inner.state,
  };
}

const rejected = (kind: string) => ({ kind: "refused", rejection: { kind } });

describe("secrets", () => {
  test("are usable by their owner or the listed users, and a new value keeps the list", () => {
    const { as, secret } = cluster();

    as("alice", newSecret());
    expect(secret()).toMatchObject({ users: ["alice"], principal: "user/alice" });
    as("alice", newSecret({ users: ["bob"] }));
    const named = secret();
    as("alice", newSecret({ sealed: "two" }));

    expect(secret()).toEqual({ ...named, sealed: "two", earlierUpdates: [START, START] });
  });

  test("can be changed and removed by their owner and by administrators", () => {
    const { as, secret, state } = cluster();
    as("alice", newSecret());
    const remove = { kind: "remove-secret", name: "db", mayChangeAny: false } as const;

    expect(as("bob", newSecret({ sealed: "his" }))).toMatchObject(rejected("not-your-secret"));
    expect(as("bob", remove)).toMatchObject(rejected("not-your-secret"));
    expect(secret().sealed).toBe("one");
    expect(as("root", newSecret({ mayChangeAny: true }))).toMatchObject({ existed: true });
    expect(as("root", remove)).toMatchObject({ kind: "ok" });
    expect(as("root", remove)).toMatchObject(rejected("unknown-secret"));
    expect(state.records(SECRET).size).toBe(0);
  });

  test("are re-encrypted with the same owner, unless the value changed in the meantime", () => {
    const { as, secret } = cluster();
    as("alice", newSecret({ users: ["bob"] }));
    const before = secret();
    const reseal = { kind: "reseal-secret", name: "db", sealedBy: "new" } as const;

    as("root", { ...reseal, sealed: "for new", was: "one" });
    expect(secret()).toEqual({ ...before, sealed: "for new", sealedBy: "new" });
    as("alice", newSecret({ sealed: "two" }));
    as("root", { ...reseal, sealed: "late", was: "for new" });

    expect(secret()).toMatchObject({ sealed: "two", sealedBy: "ca" });
  });

  test("are limited to 1,000; existing ones can still be changed", () => {
    const { as } = cluster();
    for (let i = 0; i < 1_000; i++) as("alice", newSecret({ name: `s${i}` }));

    expect(as("alice", newSecret())).toMatchObject(rejected("too-many-secrets"));
    expect(as("alice", newSecret({ name: "s0" }))).toMatchObject({ kind: "ok" });
  });

  test("admit jobs of their users and of administrators; existing jobs stay", () => {
    const { as } = cluster();
    as("alice", newSecret());
    const submit = (number: number, ...secrets: string[]) => ({
      kind: "submit-jobs" as const,
      jobs: [{ jobId: job(number), spec: encodeSpec(specWith()), secrets }],
    });

    expect(as("alice", submit(1, "db"))).toMatchObject({ kind: "ok", existed: false });
    expect(as("alice", submit(2, "none"))).toMatchObject(rejected("unknown-secret"));
    expect(as("bob", submit(2, "db"))).toMatchObject(rejected("secret-of-others"));
    expect(as("bob", { ...submit(2, "db"), mayUseAll: true })).toMatchObject({ kind: "ok" });
    as("alice", { kind: "remove-secret", name: "db", mayChangeAny: false });
    expect(as("alice", submit(1, "db"))).toMatchObject({ kind: "ok", existed: true });
  });

  test("an admitted job keeps access until the list of users changes", () => {
    const { as, secret, state } = cluster();
    as("alice", newSecret());
    const submittedIndex = following(state.appliedIndex);
    const ofAdmin = { principal: "user/root", submittedIndex };
    const ofAlice = { principal: "user/alice", submittedIndex };

    as("carol", { kind: "remove-secret", name: "none", mayChangeAny: false });
    as("alice", newSecret({ sealed: "two" }));
    expect([ofAdmin, ofAlice].map((job) => mayStillUse(state, secret(), job))).toEqual([
      true,
      true,
    ]);
    as("alice", newSecret({ users: ["bob"] }));

    expect([ofAdmin, ofAlice].map((job) => mayStillUse(state, secret(), job))).toEqual([
      false,
      false,
    ]);
  });
});
