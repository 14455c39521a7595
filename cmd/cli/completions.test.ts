import { expect, mock, test } from "bun:test";
import type { Client } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { tree } from "../tree.ts";
import { hidden } from "./command.ts";
import { completions } from "./completions.ts";

const client = {
  listJobs: async () => ok({ jobs: [{ id: "01j9xk5aaaaa" }, { id: "7zzzzzzzzzzz" }] }),
  getJob: async (id: string) =>
    id === "9old" ? ok({ job: { id: "9old00000000" } }) : err(nlError("not_found", "no job")),
  listFlows: async () => ok({ flows: [{ id: "f1owf1owf1ow" }] }),
  listSchedules: async () => ok({ schedules: [{ definition: { name: "nightly" } }] }),
  listTemplates: async () => ok({ templates: [{ name: "web_scraping" }] }),
  listNodes: async () => ok({ nodes: [{ id: "n1" }, { id: "n2" }] }),
} as unknown as Client;

const complete = (...words: string[]) => completions(tree, words, (work) => work(client));

test("completes commands, flags, states, nodes and job ids", async () => {
  expect(await complete("can")).toEqual(["cancel"]);
  expect(await complete("node", "ki")).toEqual(["kill"]);
  expect(await complete("ps", "--sta")).toEqual(["--state", "--stale"]);
  expect(await complete("ps", "--state", "c")).toEqual(["completed", "cancelled"]);
  expect(await complete("cancel", "--node", "")).toEqual(["n1", "n2"]);
  expect(await complete("drain", "")).toEqual(["n1", "n2"]);
  expect(await complete("logs", "-f", "01")).toEqual(["01j9xk5aaaaa"]);
  expect(await complete("logs", "9old")).toEqual(["9old00000000"]);
  expect(await complete("logs", "8")).toEqual([]);
  expect(await complete("signal", "-s", "US")).toEqual(["USR1", "USR2"]);
});

test("completes flows, schedules and templates where they are expected", async () => {
  expect(await complete("flow", "show", "")).toEqual(["f1owf1owf1ow"]);
  expect(await complete("schedule", "run", "ni")).toEqual(["nightly"]);
  expect(await complete("template", "get", "")).toEqual(["web_scraping"]);
  expect(await complete("submit", "--type", "w")).toEqual(["web_scraping"]);
});

test("hidden commands and invalid lines give no candidates and no error", async () => {
  expect(await complete("task-")).toEqual([]);
  expect(await complete("nonsense", "")).toEqual([]);
  expect(await complete("ps", "--name", "")).toEqual([]);
});

test("completing the name of a command loads no command", async () => {
  const load = mock(() => ({}));
  const root = { subCommands: { run: load, rerun: load, repair: hidden(load) } };

  expect(await completions(root, ["r"], async () => [])).toEqual(["run", "rerun"]);
  expect(load).not.toHaveBeenCalled();
});
