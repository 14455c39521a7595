import { afterAll, beforeAll, expect, test } from "bun:test";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { runsTier } from "../../tests/support/tier.ts";
import { Repository } from "./testing/repository.ts";

/** Edits a directory at random and applies it. A model of the files is the reference. */

type Item = {
  kind: string;
  name: string;
  file: number;
  value: number;
  needs: string[];
  type: string;
};
type Row = {
  kind: string;
  name: string;
  change: string;
  values: { before: unknown; after: unknown }[];
};
type State = Record<string, { value: number; needs: string[]; project: string; stamp: unknown }>;

const KINDS = ["schedule", "schedule", "schedule", "template", "resource"];
const ROUNDS = runsTier("ci") ? 10 : 2;
const SEED_COUNT = runsTier("release") ? 20 : runsTier("ci") ? 3 : 1;
const SEEDS = Array.from({ length: SEED_COUNT }, (_, at) => at + 1);

let repository: Repository;
let bystanders: State;

beforeAll(async () => {
  repository = await Repository.start();
  const all = (prefix: string) => filesOf(KINDS.map((kind, at) => newItem(kind, `${prefix}${at}`)));
  await json(["apply", "-f", repository.write("other", all("other")), "--project", "other"]);
  await json(["apply", "-f", repository.write("unnamed", all("unnamed"))]);
  await json(["apply", "-f", repository.write("ann", all("ann")), "--project", "main"], "ann");
  bystanders = await clusterState();
});

afterAll(() => repository.stop());

test.each(SEEDS)(
  "seed %d: the cluster follows the files, and the preview is exact",
  async (seed) => {
    const below = randomSource(seed);
    let items: Item[] = [];
    let before = await clusterState();
    for (let round = 0; round < ROUNDS; round++) {
      for (let edits = 1 + below(5); edits > 0; edits--) items = edited(items, below);
      const files = { ...filesOf(items), "project.yaml": "project: main\n" };
      const apply = ["apply", "--prune", "-f", repository.write("main", files)];

      const preview = await json<Row[]>([...apply, "--dry-run"]);
      const first = await repository.nl([...apply, "-o", "json"], {
        interrupted: abortedAfter(below(2) ? below(8) : 1e9),
      });
      const second = await json<Row[]>(apply);
      const after = await clusterState();

      const keys = Object.keys({ ...before, ...after });
      const made = keys.flatMap((key) => {
        if (Bun.deepEquals(before[key], after[key])) return [];
        return `${before[key] ? (after[key] ? "changed" : "removed") : "created"} ${key}`;
      });
      expect([0, 130]).toContain(first.code);
      expect(after).toEqual({ ...bystanders, ...stateOf(items) });
      expect(changesIn(preview)).toEqual(made.sort());
      expect(changesIn([...JSON.parse(first.out || "[]"), ...second])).toEqual(made);
      for (const row of preview) expectValues(row, before, after);
      expect((await repository.nl([...apply, "--dry-run", "--exit-code"])).code).toBe(0);
      before = after;
    }
  },
);

function expectValues({ kind, name, values }: Row, ...states: readonly State[]): void {
  const numbers = states.map((state) => state[`${kind} ${name}`]?.value ?? null);
  const listed = values.map((one) => [one.before, one.after].map((side) => side && Number(side)));
  if (numbers[0] !== numbers[1]) expect(listed, name).toContainEqual(numbers);
}

const newItem = (kind: string, name: string): Item => ({
  kind,
  name,
  file: 0,
  value: 1,
  needs: [],
  type: "",
});

/** Needs point to earlier items, so there is no cycle, but reversing the list reverses them. */
function edited(items: readonly Item[], below: (count: number) => number): Item[] {
  const next = items.map((item) => ({ ...item }));
  const pick = (list: readonly Item[]) => list[below(list.length)];
  const item = pick(next) ?? newItem("", "");
  const name = `n${below(1e6)}`;
  const last = next.findLast(({ kind }) => kind === "schedule")?.name ?? "";
  const kind = KINDS[below(KINDS.length)] ?? "";
  const added = { ...newItem(kind, name), file: below(4), needs: [last] };
  const earlier = next.slice(0, next.indexOf(item)).filter(({ kind }) => kind === "schedule");
  const edits = [
    () => next.splice(-3),
    () => next.push(added),
    () => next.push(added),
    () => next.push(added),
    () => next.push(added),
    () => next.push(added),
    () => next.splice(next.indexOf(item), 1),
    () => Object.assign(item, { value: 1 + below(50) }),
    () => Object.assign(item, { file: below(4) }),
    () => Object.assign(item, { name }),
    () => Object.assign(item, { needs: earlier.filter(() => below(2)).map((one) => one.name) }),
    () =>
      Object.assign(item, {
        type: pick(next.filter(({ kind }) => kind === "template"))?.name ?? "",
      }),
    () => {
      const needs = next.map((one) => items.filter((other) => other.needs.includes(one.name)));
      for (const [at, one] of next.entries())
        one.needs = needs[at]?.map((other) => other.name) ?? [];
      next.reverse();
    },
  ];
  edits[below(edits.length)]?.();
  const exists = (other: string): boolean => next.some((one) => one.name === other);
  return next.map((one) =>
    one.kind === "schedule"
      ? { ...one, needs: one.needs.filter(exists), type: exists(one.type) ? one.type : "" }
      : { ...one, needs: [], type: "" },
  );
}

/** Each item is a document, so a file with several is a stream. */
function filesOf(items: readonly Item[]): Record<string, string> {
  const text = ({ kind, name, value, needs, type }: Item): string => {
    const timing = needs.length > 0 && value % 2 === 0 ? {} : { cron: "0 2 1 1 *" };
    const job = { ...(type ? { type } : { driver: "auto", run: "true" }), env: { [kind]: value } };
    const bodies: Record<string, unknown> = {
      resource: value,
      template: job,
      schedule: { ...timing, needs, ...job },
    };
    return `---\n${Bun.YAML.stringify({ [`${kind}s`]: { [name]: bodies[kind] } }, null, 2)}\n`;
  };
  const files = [...Map.groupBy(items, ({ file }) => `${file}.${file % 2 ? "yml" : "yaml"}`)];
  return Object.fromEntries(files.map(([file, inFile]) => [file, inFile.map(text).join("")]));
}

function stateOf(items: readonly Item[]): State {
  const entries = items.map(({ kind, name, value, needs }) => [
    `${kind} ${name}`,
    { value, needs, project: "main", stamp: expect.anything() },
  ]);
  return Object.fromEntries(entries);
}

/** `stamp` changes with every write, also with one that stores the same values. */
async function clusterState(): Promise<State> {
  const state: State = {};
  await repository.call(async (client) => {
    for (const { definition: listed } of value(await client.listSchedules()).schedules) {
      const { definition, updatedAt: stamp } =
        value(await client.getSchedule(listed?.name ?? "")).schedule ?? {};
      const { name, project = "", triggers, jobs = [] } = definition ?? {};
      const needs = triggers?.needs ?? [];
      state[`schedule ${name}`] = {
        value: Number(jobs[0]?.spec?.env["schedule"]),
        needs,
        project,
        stamp,
      };
    }
  });
  await repository.call(async (client) => {
    for (const { name, version, project = "" } of value(await client.listTemplates()).templates) {
      if (version === 0) continue;
      const { env } = JSON.parse(value(await client.getTemplate(name)).definition);
      state[`template ${name}`] = {
        value: Number(env.template),
        needs: [],
        project,
        stamp: version,
      };
    }
    for (const { name, amounts, project = "" } of value(await client.listResources()).resources) {
      state[`resource ${name}`] = { value: amounts[0]?.amount ?? 0, needs: [], project, stamp: 0 };
    }
  });
  return state;
}

const changesIn = (rows: readonly Row[]): string[] =>
  rows
    .flatMap(({ change, kind, name }) => (change === "same" ? [] : `${change} ${kind} ${name}`))
    .sort();

async function json<T>(words: readonly string[], user: "ci" | "ann" = "ci"): Promise<T> {
  const { code, out, err } = await repository.nl([...words, "-o", "json"], { user });
  expect(code, err).toBe(0);
  return JSON.parse(out);
}

/** A signal that is aborted once it has been checked this many times. */
function abortedAfter(checks: number): AbortSignal {
  let remaining = checks;
  return Object.defineProperty(new AbortController().signal, "aborted", {
    get: () => remaining-- <= 0,
  });
}

function randomSource(seed: number): (count: number) => number {
  let drawn = 0;
  return (count) => Bun.hash.xxHash32(`${drawn++}`, seed) % Math.max(1, count);
}
