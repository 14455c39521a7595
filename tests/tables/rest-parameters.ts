import type { Route } from "../../engine/api/http/route.ts";
import { ROUTES } from "../../engine/api/operations/registry.ts";
import type { RestCase } from "./rest-cases.ts";
import { steady, withoutNumbers } from "./steady.ts";
import type { RestCall, StillCluster, User } from "./still-cluster.ts";

type Change = RestCase["changes"][number];

const QUERY_OR_HEADER = /^([\w-]+)(=|: )(.*)/;

/** The parameters of all routes that no case changes. The fields of documents have their own tables. */
export function unchangedParameters(cases: readonly RestCase[]): readonly string[] {
  return ROUTES.flatMap((route) => {
    const { verb, path, query, header } = route;
    const pattern = new RegExp(`^${verb} ${path.replace(/\{\w+\}/g, "[^/]+")}(\\?|$)`, "i");
    const changed = cases
      .filter(({ line }) => pattern.test(line))
      .flatMap(({ changes, sends = [] }) => singleChanges([...changes, ...sends]).map(nameOf));
    const names = [
      ...Object.keys(query.shape),
      ...(header ? [header.name] : []),
      ...bodyFields(route),
    ];
    return names
      .filter((name) => !changed.includes(name))
      .map((name) => `${verb} ${path}: ${name}`);
  });
}

/** The changes of a case that have no effect. */
export async function ignoredChanges(cluster: StillCluster, user: User, one: RestCase) {
  const call: RestCall = [one.line, one.body, { "Idempotency-Key": "one", ...one.headers }];
  const observe = async (sent: RestCall) => {
    const { result, commands, requests } = await cluster.observe(() => answerTo(user, sent));
    const isValid = commands !== "" || result.startsWith("2");
    return { changes: result + commands, sends: requests, isValid };
  };
  const kinds = [
    ...singleChanges(one.changes).map((change) => ["changes", change] as const),
    ...singleChanges(one.sends ?? []).map((change) => ["sends", change] as const),
  ];
  const before = await steady(
    () => observe(call),
    (seen) => kinds.map(([kind]) => seen[kind]).join(),
  );
  const ignored: string[] = [];
  for (const [kind, change] of kinds) {
    const after = await observe(changed(call, await withCursor(user, one.line, change)));
    // A rejection would also differ, so only a change of the token may cause one.
    const isRejected = kind === "sends" ? after.sends === "" : !after.isValid;
    if (after[kind] === before[kind] || (isRejected && nameOf(change) !== "token"))
      ignored.push(`${nameOf(change)}: ${after.changes.slice(0, 300)}`);
  }
  return ignored;
}

function bodyFields({ body: { "application/json": json } }: Route): readonly string[] {
  const isDocument = json?.meta()?.id?.endsWith("Document") === true;
  return json === undefined || isDocument || !("shape" in json)
    ? []
    : Object.keys(Object(json.shape));
}

const singleChanges = (changes: readonly Change[]): readonly Change[] =>
  changes.flatMap((change): Change[] =>
    typeof change === "string"
      ? [change]
      : Object.entries(change).map(([name, value]) => ({ [name]: value })),
  );

const nameOf = (change: Change): string =>
  (typeof change === "string" ? QUERY_OR_HEADER.exec(change)?.[1] : Object.keys(change)[0]) ?? "";

async function answerTo(user: User, call: RestCall): Promise<string> {
  const response = await user.send(...call);
  const isEndless = call[0].includes("/watch");
  if (isEndless) await response.body?.cancel();
  const text = isEndless ? "" : await response.text();
  return `${response.status} ${withoutNumbers(text)}`;
}

async function withCursor(user: User, line: string, change: Change): Promise<Change> {
  if (change !== "cursor=NEXT") return change;
  const { nextCursor } = await user.json<{ readonly nextCursor: string }>(`${line}?limit=1`);
  return `cursor=${nextCursor}`;
}

function changed([line, body, headers]: RestCall, change: Change): RestCall {
  if (typeof change !== "string") return [line, { ...body, ...change }, headers];
  const [, name = "", sign, text = ""] = QUERY_OR_HEADER.exec(change) ?? [];
  if (sign !== "=") return [line, body, { ...headers, [name]: text }];
  const [start, query] = line.split("?");
  const parameters = new URLSearchParams(query);
  parameters.set(name, text);
  return [`${start}?${parameters}`, body, headers];
}
