import { expect, test } from "bun:test";
import { resolve } from "node:path";
import { nodeEnvironment } from "../../engine/model/node/runtime-environment.ts";
import type { World } from "../cli/world.ts";
import { agent } from "./agent.ts";

test("an invalid log level is rejected before joining uses up the token", async () => {
  const flags = { dir: "/none/n2", join: "a token", "log-level": "loud" };

  const starting = agent.start({ ...flags, positionals: [], jobCommand: [] }, {
    env: {},
  } as unknown as World);

  await expect(starting).rejects.toThrow('unknown log level "loud"');
});

test("a process started without a node's runtime options re-executes itself first", async () => {
  const flags = { dir: "/none/n1" };

  const starting = agent.start({ ...flags, positionals: [], jobCommand: [] }, {
    env: { HOME: "/h" },
    restart(env: World["env"]) {
      throw env;
    },
  } as unknown as World);

  await expect(starting).rejects.toEqual(nodeEnvironment({ HOME: "/h" }));
});

test("--dir is made absolute, because the task host has another working directory", async () => {
  const flags = { dir: "none/n1" };
  const interrupted = new AbortController().signal;

  const starting = agent.start({ ...flags, positionals: [], jobCommand: [] }, {
    env: nodeEnvironment({}),
    interrupted,
  } as unknown as World);

  await expect(starting).rejects.toThrow(`${resolve("none/n1")} is not the data directory`);
});

test.each(["dir", "join", "listen"])(
  "an existing member does not start with an empty log: --%s",
  async (name) => {
    const flags = Object.fromEntries([
      ["ephemeral", true],
      [name, "/none/n1"],
    ]);

    const starting = agent.start({ ...flags, positionals: [], jobCommand: [] }, {
      env: {},
    } as unknown as World);

    await expect(starting).rejects.toThrow(`--ephemeral cannot be used with --${name}`);
  },
);
