import { afterAll, describe, expect, test } from "bun:test";
import { GLOBAL_ARGS } from "../../cmd/cli/args.ts";
import { SELECT_ARGS } from "../../cmd/jobs/select/selection.ts";
import { value } from "../../engine/api/testing/live-cluster.ts";
import type { Job } from "../../engine/client/client.ts";
import type { AttemptId } from "../../engine/model/ids.ts";
import { parseInvitation } from "../../engine/model/users/invitation.ts";
import { AccessService } from "../../proto/gen/nl/v1/access.ts";
import { OPERATIONS } from "../../proto/operations.ts";
import { listCommands } from "../surface/command-tree.ts";
import { addHistory, DATES, untilBackfilled } from "./add-history.ts";
import { restCases } from "./rest-cases.ts";
import { ignoredChanges, unchangedParameters } from "./rest-parameters.ts";
import { steady, withoutNumbers } from "./steady.ts";
import { StillCluster } from "./still-cluster.ts";

const cluster = await StillCluster.start();
afterAll(() => cluster.stop());
const admin = await cluster.user("admin", "admin");
// A timeline starts at the first submission. By the stopped clock, the jobs of that minute can end before it.
await admin.json("POST /v1/jobs", { command: ["echo"] });
const old = await addHistory(cluster, admin, "old");
const rerun = await admin.json(`POST /v1/jobs/${old.completed}/rerun`);
await admin.json(`GET /v1/jobs/${rerun.id}/wait`);
const recent = await addHistory(cluster, await cluster.user("ann", "operator"), "new");
const template = {
  parameters: [{ name: "size", default: "1" }],
  command: ["echo", "$\u007Bsize}"],
};
await admin.json("POST /v1/templates/sized", template);
const invited = { name: "bob", role: "viewer", team: "" };
const { link } = value(await admin.client.call(AccessService.inviteUser, invited));
await untilBackfilled(cluster, admin, recent);
const { tasks } = cluster.repository;
tasks.write(tasks.attemptOf(old.running) as AttemptId, "one\ntwo\n");
cluster.advance();
cluster.freeze();

describe("REST", () => {
  const cases = restCases(old, recent, parseInvitation(new URL(link).hash)?.token ?? "");

  test("each parameter has a case", () => {
    expect(unchangedParameters(cases)).toEqual([]);
  });

  test("each parameter changes the result", async () => {
    const ignored: string[] = [];
    for (const one of cases) {
      const found = await ignoredChanges(cluster, admin, one);
      ignored.push(...found.map((text) => `${one.line}: ${text}`));
    }

    expect(ignored).toEqual([]);
  });
});

const { jobs } = value(await admin.client.listJobs({ withElements: true }));
// The commands of `nl job` are aliases.
const commands = (await listCommands()).filter(({ path }) => !path.startsWith("nl job "));

describe("the flags that select jobs", () => {
  /** A value that selects some jobs, a test of those, and a value that selects none. */
  type Filter = readonly [string, (job: Job) => boolean, string?];
  const isRecent = ({ principal }: Job): boolean => principal === "user/ann";
  const FILTERS: Readonly<Record<Exclude<keyof typeof SELECT_ARGS, "all">, Filter>> = {
    state: ["running,failed", ({ state }) => /running|failed/.test(state), "assigned"],
    node: ["n1", ({ nodeId }) => nodeId === "n1", "n2"],
    name: ["new-*", ({ spec }) => spec?.name.startsWith("new-") === true, "none"],
    owner: ["ann", isRecent, "none"],
    label: ["of=new", isRecent, "of=none"],
    since: [recent.since, isRecent, "2100-01-01"],
    until: [recent.since, (job) => !isRecent(job), "2020-01-01"],
    command: ["new", isRecent, "none"],
    flow: [recent.flow, ({ flow }) => flow === recent.flow],
    array: [recent.array, ({ array }) => array === recent.array],
  };
  const FURTHER: Readonly<Record<string, string>> = {
    "nl cp": "--ls",
    "nl wait": "--any",
    "nl signal": "--signal USR1",
  };
  const selecting = commands.filter(({ args }) => args["label"] === SELECT_ARGS.label);

  /** The jobs that a command line prints, offers as choices, or names in a request. */
  async function touched(line: string): Promise<readonly Job[]> {
    const { result, requests } = await cluster.observe(() => cluster.nl(line));
    const isNamed = (name = ""): boolean => name.includes("-") && result.text.includes(` ${name},`);
    // A command may read an array only to select among its elements.
    return jobs.filter(
      ({ id, spec, elements }) =>
        !elements && ((result.text + requests).includes(id) || isNamed(spec?.name)),
    );
  }

  test.each(Object.entries(FILTERS))(
    "nl ps --%s lists exactly its jobs",
    async (flag, [text, selects]) => {
      const { text: listed } = await cluster.nl(`ps --all -q --${flag} ${text}`);

      const expected = jobs.filter(
        (job) => selects(job) && (job.array !== "") === (flag === "array"),
      );
      expect([...(listed.match(/^\w+$/gm) ?? [])].sort()).toEqual(
        expected.map(({ id }) => id).sort(),
      );
    },
  );

  test.each(selecting.map((one) => [one.path, one.args] as const))(
    "%s obeys each",
    async (path, args) => {
      const start = [path.slice(3), "--yes", "all" in args && "--all", FURTHER[path]]
        .filter(Boolean)
        .join(" ");
      const ignored: string[] = [];
      for (const [flag, [some, selects, none]] of Object.entries(FILTERS)) {
        // In `nl logs`, these select lines.
        if (path === "nl logs" && ["since", "until"].includes(flag)) continue;
        const found = await touched(`${start} --${flag} ${none ?? some}`);
        if (found.some((job) => none !== undefined || !selects(job))) ignored.push(flag);
      }

      expect(ignored).toEqual([]);
      expect(await touched(`${start} --name new-*`)).not.toEqual([]);
    },
  );
});

describe("the other flags of commands that only read", () => {
  const [since, until] = [`--since ${recent.since}`, `--until ${recent.since}`];
  const date = `--date ${DATES[0]}`;
  /** A command line, and the flags that each change what it prints. */
  const CASES: readonly (readonly string[])[] = [
    [`status ${old.schedule}`, date],
    ["history", since, until, "--limit 1"],
    ["timeline -o json", since, until, "--name old-*", "--node n1", "--limit 1"],
    [`timeline ${old.flow}`, "--by node"],
    ["schedule next old-daily", "--after 2100-01-01"],
    ["schedule history old-daily", "--limit 1"],
    ["template render sized", "--param size=large", `--payload ${import.meta.dir}/README.md`],
    ["ps -q", "--all", `--at ${old.since}`, "--limit 1", "--sort name"],
    [`ps -q --all --flow ${old.schedule}`, date],
    ["queue -q", "--limit 1"],
    [`explain ${old.schedule}`, date],
    [`inspect -q ${old.schedule}`, date],
    [`logs ${old.schedule}`, date],
    [
      `logs ${old.running}`,
      "--lines 1",
      "--since 2100-01-01",
      "--tail 2",
      "--attempt 2",
      "--times",
    ],
    [`result ${old.schedule} --name first --state completed`, date],
    [`cp --ls --flow ${old.schedule} first:`, date],
    [`cp --ls ${old.completed}`, "--attempt 2"],
    [`wait ${old.schedule}`, date],
    ["flow ls -q", "--name old-flow"],
    [`flow show ${old.schedule}`, date],
    [`flow wait ${old.schedule}`, date],
    ["cluster log", "--start 2", "--limit 1"],
    ["usage", "--since 2100-01-01", "--labels", "--nodes"],
    ["user ls -q", "--all"],
  ];

  /** They decide how a command waits or prints, or which node answers. */
  const NO_FILTERS = ["watch", "stale", "follow", "timeout", "any", "ls", "flat"];
  /** They need a terminal, other machines or files, and have their own tests. */
  const ELSEWHERE =
    /^nl (top|cluster (remove|upgrade|restart)|snapshot save|node logs|schedule export)$/;

  test("each has a case", () => {
    const reading = commands.filter(({ path, definition }) => {
      const operation = "operation" in definition ? definition.operation : "local";
      const isRead =
        typeof operation === "string" &&
        operation !== "local" &&
        OPERATIONS[operation].retry === "safe";
      return isRead && !ELSEWHERE.test(path);
    });

    const missing = reading.flatMap(({ path, args }) => {
      const tested = CASES.filter(([line]) => `nl ${line} `.startsWith(`${path} `)).flatMap(
        ([, ...flags]) => flags.map((flag) => flag.split(" ")[0]?.slice(2)),
      );
      const selects = args["label"] === SELECT_ARGS.label ? Object.keys(SELECT_ARGS) : [];
      const known = [...Object.keys(GLOBAL_ARGS), ...NO_FILTERS, ...selects, ...tested];
      return Object.keys(args)
        .filter((flag) => !known.includes(flag))
        .map((flag) => `${path} --${flag}`);
    });
    expect(missing).toEqual([]);
  });

  test("each changes what is printed", async () => {
    const printed = async (line: string) => withoutNumbers((await cluster.nl(line)).text);
    const ignored: string[] = [];
    for (const [line = "", ...flags] of CASES) {
      const before = await steady(() => printed(line));
      for (const flag of flags) {
        const after = await printed(`${line} ${flag}`);
        if (after === before || after.includes("code: usage"))
          ignored.push(`${line} ${flag}: ${after}`);
      }
    }

    expect(ignored).toEqual([]);
  });
});
