import { describe, expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { following, type Index, type PeerId, type UnixMillis } from "../../model/ids.ts";
import { overrideLimits } from "../../model/limits.ts";
import { Applying } from "../applying.ts";
import { UPWARD_CALLS } from "../call-table.ts";
import type { ClusterState } from "../create-state.ts";
import { RECORD_KINDS } from "../record-kinds.ts";
import { restoreState } from "../snapshot/restore-state.ts";
import { StateLoader } from "../snapshot/state-loader.ts";
import { encodeState } from "../snapshot/state-walk.ts";
import { node, START } from "../testing/test-cluster.ts";
import { flag, later, list, number, text, word } from "./record-fields.ts";
import { indexedKind, type RecordKind, recordKind } from "./record-kind.ts";
import { StateStore } from "./state-store.ts";

/** An example kind with a field that was added later. */
type Note = {
  readonly id: string;
  readonly readers: readonly string[];
  readonly size: number;
  readonly isPinned: boolean;
};

const declared = {
  name: "note",
  number: 99,
  level: 2,
  deletion: "by-command",
  isRestored: true,
} as const;

const NOTE = recordKind<Note>({
  ...declared,
  fields: { id: text(), readers: list(word()), size: number(), isPinned: later(2, false, flag()) },
});

/** As it was declared before `isPinned`. */
const OLDER_NOTE = recordKind<Omit<Note, "isPinned">>({
  ...declared,
  fields: { id: text(), readers: list(word()), size: number() },
});

const DRAFT = recordKind<{ readonly id: string }>({
  name: "draft",
  number: 98,
  level: 2,
  deletion: { newestKept: "formerNodes" },
  isRestored: false,
  fields: { id: text() },
});

const kinds = [...RECORD_KINDS, NOTE, DRAFT];

function stateWith(kindsThere: readonly RecordKind[], featureLevel = 2): ClusterState {
  return new StateStore({
    clusterId: "c1",
    clusterName: "test",
    featureLevel,
    appliedIndex: 1 as Index,
    appliedAt: START,
    kinds: kindsThere,
    upward: UPWARD_CALLS,
  });
}

function reload(bytes: Uint8Array, kindsThere: readonly RecordKind[] = kinds): ClusterState {
  const loader = new StateLoader(0, kindsThere);
  loader.feed(bytes);
  const worked = loader.work(1_000);
  const loaded = worked.ok ? loader.loaded() : worked;
  if (!loaded.ok) throw new Error(loaded.error);
  return loaded.value;
}

const note: Note = { id: "a", readers: ["alice", "bob"], size: 7, isPinned: false };

describe("a new kind of record", () => {
  test("is hashed, written, read and reported from its declaration alone", () => {
    const state = stateWith(kinds);
    const empty = state.stateHash();
    const entry = { index: following(state.appliedIndex), at: START, principal: "user/alice" };
    const applying = new Applying({ state, ...entry });

    applying.put(NOTE, note);
    applying.put(NOTE, { ...note, id: "b", isPinned: true });
    const loaded = reload(encodeState(state));
    applying.remove(NOTE, "b");

    expect([...loaded.records(NOTE).values()]).toEqual([
      note,
      { ...note, id: "b", isPinned: true },
    ]);
    expect(applying.facts.map((fact) => fact.kind === "record-changed" && fact.id)).toEqual([
      "a",
      "b",
      "b",
    ]);
    applying.remove(NOTE, "a");
    expect(state.stateHash()).toBe(empty);
  });

  test("has a current index after changes, and after a snapshot is loaded", () => {
    const counted = indexedKind(NOTE, () => ({
      total: 0,
      note(before: Note | null, after: Note | null): void {
        this.total += (after?.size ?? 0) - (before?.size ?? 0);
      },
    }));
    const state = stateWith([...RECORD_KINDS, counted]);

    for (const id of ["a", "b", "c"]) state.table(counted).put({ ...note, id });
    state.table(counted).put({ ...note, size: 1 });
    state.table(counted).remove("b");

    expect(state.index(counted).total).toBe(8);
    expect(reload(encodeState(state), state.kinds).index(counted).total).toBe(8);
  });

  test("cannot exist before the cluster reaches its level", () => {
    const state = stateWith(kinds, 1);

    expect(() => state.table(NOTE).put(note)).toThrow("the cluster knows this record");
  });

  test("evicts the oldest records above its declared limit", () => {
    using _ = overrideLimits({ formerNodes: 2 });
    const state = stateWith(kinds);

    for (const id of ["a", "b", "c"]) state.table(DRAFT).put({ id });

    expect([...state.records(DRAFT).keys()]).toEqual(["b", "c"]);
    expect(reload(encodeState(state)).stateHash()).toBe(state.stateHash());
  });

  test("is copied to a restored cluster if declared so", () => {
    const saved = stateWith(kinds, FEATURE_LEVEL);
    saved.table(NOTE).put(note);
    saved.table(DRAFT).put({ id: "a" });
    const members = [
      {
        nodeId: node(1),
        peerId: 1 as PeerId,
        storeId: "s",
        rpcAddress: "127.0.0.1:1",
        httpAddress: "127.0.0.1:2",
      },
    ];
    const bootstrap = { clusterId: "c2", clusterName: "new", at: START as UnixMillis, members };

    const state = restoreState(saved, bootstrap);

    expect([...state.records(NOTE).values()]).toEqual([note]);
    expect(state.records(DRAFT).size).toBe(0);
  });

  test("keeps its hash and bytes while a later field has its default value", () => {
    const [state, older] = [
      stateWith([...RECORD_KINDS, NOTE]),
      stateWith([...RECORD_KINDS, OLDER_NOTE]),
    ];

    state.table(NOTE).put(note);
    older.table(OLDER_NOTE).put(note);

    expect(state.stateHash()).toBe(older.stateHash());
    expect(encodeState(state)).toEqual(encodeState(older));
    state.table(NOTE).put({ ...note, isPinned: true });
    expect(() => reload(encodeState(state), [...RECORD_KINDS, OLDER_NOTE])).toThrow(
      "an invalid note",
    );
  });
});

test("the hashes of new kinds cannot be those of jobs, attempts and the first kinds", () => {
  const later = RECORD_KINDS.filter(({ level }) => level > 1);

  expect(later.filter(({ hashTag }) => hashTag < 16)).toEqual([]);
});

test("no two kinds have the same number or name", () => {
  expect(new Set(RECORD_KINDS.map((kind) => kind.number)).size).toBe(RECORD_KINDS.length);
  expect(new Set(RECORD_KINDS.map((kind) => kind.hashTag)).size).toBe(RECORD_KINDS.length);
  expect(new Set(RECORD_KINDS.map((kind) => kind.name)).size).toBe(RECORD_KINDS.length);
});
