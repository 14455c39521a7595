import { describe, expect, test } from "bun:test";
import type { UnixMillis } from "../../model/ids.ts";
import { LIMITS } from "../../model/limits.ts";
import type { CommandBody, Outcome } from "../command.ts";
import { START, TestCluster } from "../testing/test-cluster.ts";
import { CREDENTIAL } from "./credential.ts";
import { USER, type UserRecord } from "./user.ts";

const HOUR = 3_600_000;

type SetUser = Extract<CommandBody, { kind: "set-user" }>;

class AccessCluster extends TestCluster {
  as(user: string, body: CommandBody): Outcome | undefined {
    return this.change(body, { principal: `user/${user}` }).outcomes[0];
  }

  set(by: string, name: string, change: Partial<SetUser>): Outcome | undefined {
    return this.as(by, { kind: "set-user", name, role: "", disabled: null, ...change });
  }

  give(id: string, user: string, millis = HOUR): Outcome | undefined {
    const expiresAt = (this.now + millis) as UnixMillis;
    const credentialId = `token/${id}`;
    return this.as("alice", {
      kind: "add-credential",
      credentialId,
      user,
      role: "viewer",
      note: "",
      expiresAt,
    });
  }

  /** Bypasses the log, because each command scans the whole table. */
  fill(count: number, userCount: number): void {
    this.give("0", "user-0");
    const first = this.state.records(CREDENTIAL).get("token/0");
    if (first === undefined) throw new Error("the first credential is there");
    for (let i = 1; i < count; i++) {
      this.state
        .table(CREDENTIAL)
        .put({ ...first, id: `token/${i}`, user: `user-${i % userCount}` });
    }
  }

  revoke(id: string, millis = HOUR): Outcome | undefined {
    const expiresAt = (this.now + millis) as UnixMillis;
    return this.as("alice", { kind: "revoke-credential", credentialId: `token/${id}`, expiresAt });
  }

  user(name: string): UserRecord | undefined {
    return this.state.records(USER).get(name);
  }

  get credentials(): readonly string[] {
    return [...this.state.records(CREDENTIAL).values()].map(({ id, revoked }) =>
      revoked ? `${id} revoked` : id,
    );
  }
}

const rejected = (kind: string) => ({ kind: "refused", rejection: { kind } });

describe("users", () => {
  test("keep unspecified fields on update, and leave no record when removed", () => {
    const cluster = new AccessCluster();

    cluster.set("alice", "bob", { role: "operator" });
    cluster.set("alice", "bob", { disabled: true });
    const disabled = cluster.user("bob");
    cluster.set("alice", "bob", { disabled: false });
    const enabled = cluster.user("bob");
    const hash = cluster.state.stateHash();
    cluster.as("alice", { kind: "remove-user", name: "bob" });

    expect(disabled).toMatchObject({ role: "operator", disabled: true, principal: "user/alice" });
    expect(enabled).toMatchObject({ role: "operator", disabled: false, updatedAt: START });
    expect(cluster.user("bob")).toBeUndefined();
    expect(cluster.state.stateHash()).not.toBe(hash);
    expect(cluster.as("alice", { kind: "remove-user", name: "bob" })).toMatchObject(
      rejected("unknown-user"),
    );
  });

  test("the last administrator cannot be demoted until there is another", () => {
    const cluster = new AccessCluster();
    const demote = () => cluster.set("alice", "alice", { role: "viewer" });

    expect(demote()).toMatchObject(rejected("last-admin"));
    expect(cluster.set("alice", "alice", { disabled: true })).toMatchObject(rejected("last-admin"));
    cluster.set("alice", "alice", { role: "admin" });
    expect(cluster.as("alice", { kind: "remove-user", name: "alice" })).toMatchObject(
      rejected("last-admin"),
    );
    cluster.set("alice", "bob", { role: "admin", disabled: true });
    expect(demote()).toMatchObject(rejected("last-admin"));
    cluster.set("alice", "bob", { disabled: false });

    expect(demote()).toMatchObject({ kind: "ok" });
  });

  test("two administrators who remove each other at the same time leave one", () => {
    const cluster = new AccessCluster();

    const first = cluster.set("alice", "bob", { role: "viewer" });
    const second = cluster.set("bob", "alice", { role: "viewer" });

    expect(first).toMatchObject({ kind: "ok" });
    expect(second).toMatchObject(rejected("not-an-admin"));
  });
});

describe("tokens and certificates", () => {
  test("are listed until they expire, revoked or not", () => {
    const cluster = new AccessCluster();

    cluster.give("one", "bob");
    cluster.give("two", "bob", 3 * HOUR);
    cluster.revoke("one");
    cluster.revoke("lost", 3 * HOUR);
    const before = cluster.credentials;
    cluster.wait(2 * HOUR);
    cluster.give("three", "bob");

    expect(before).toEqual(["token/one revoked", "token/two", "token/lost revoked"]);
    expect(cluster.credentials).toEqual(["token/two", "token/lost revoked", "token/three"]);
    expect(cluster.revoke("lost")).toMatchObject({ existed: true });
  });

  test("no valid credential is dropped for a new one", () => {
    const cluster = new AccessCluster();
    cluster.fill(4_000, 8);

    expect(cluster.give("more", "user-0")).toMatchObject({ kind: "ok" });
    expect(cluster.credentials).toHaveLength(4_001);
  });

  test("issued credentials leave capacity for revocations", () => {
    const cluster = new AccessCluster();
    cluster.fill(LIMITS.credentials - 1, 100);

    expect(cluster.give("last", "eve")).toMatchObject({ kind: "ok" });
    expect(cluster.give("more", "eve")).toMatchObject(rejected("too-many-credentials"));
    expect(cluster.revoke("lost")).toMatchObject({ kind: "ok" });
  });
});
