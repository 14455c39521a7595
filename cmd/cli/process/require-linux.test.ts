import { afterEach, expect, test } from "bun:test";
import { agent } from "../../agent/agent.ts";
import { up } from "../../up/up.ts";
import type { World } from "../world.ts";

const { platform } = process;
afterEach(() => Object.defineProperty(process, "platform", { value: platform }));

test.each([up, agent])("$name is rejected outside Linux and creates nothing", async (command) => {
  Object.defineProperty(process, "platform", { value: "darwin" });
  const args = { positionals: [], jobCommand: [] };

  const starting = command.start(args, { env: {} } as unknown as World);

  await expect(starting).rejects.toThrow("nl nodes run only on Linux");
});
