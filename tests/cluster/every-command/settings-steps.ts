import { expect } from "bun:test";
import type { Runner } from "./runner.ts";

export async function manageSettings(r: Runner): Promise<void> {
  await r.nl("secret set password", "password", { stdin: "hunter2" });
  await r.nl("secret ls", "password");
  await r.remove("secret rm password", "password", () => r.client.listSecrets());
  await r.nl("resource set licence=4", "licence");
  await r.nl("resource ls", /licence.* 0\/4/);
  await r.nl("resource rm licence", "removed");
  await r.nl("defaults set timeout=6h", "timeout");
  await r.nl("defaults ls", /timeout +6h/);
  await r.nl("defaults rm timeout", /timeout +1h +built-in/);
  await r.nl("quota set bob --running 17", "bob");
  await r.nl("quota ls", /bob.*17/);
  await r.nl("quota rm bob", "bob has no quota");
}

export async function sendNotifications(r: Runner): Promise<void> {
  const bodies: string[] = [];
  await using receiver = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: async (request) => new Response(`${bodies.push(await request.text())}`),
  });

  await r.change(`notify test ${receiver.url}`, async () => bodies, "test");
  await r.nl(`notify default ${receiver.url}`, receiver.url.host);
  await r.nl("notify default --off", /^RECEIVER.*\n$/);
  await r.nl(`notify nodes ${receiver.url}`, receiver.url.host);
  await r.nl("notify nodes --off", /receiver +none/);
}

export async function useLocalTools(r: Runner): Promise<void> {
  await r.nl("version", /^nl \d+\.\d+\.\d+/);
  await r.nl("schema job", '"artifacts"');
  await r.nl("completion bash", "-F _nl nl");
  await r.nl("complete -- sched", /^schedule\b/);
  await Bun.write(r.lab.path("node.yaml"), "slots: 13\n");
  await r.nl("config validate node.yaml", "1 setting, no errors");
  await r.nl("config show --config node.yaml", /slots\W+13/);
  await r.nl(
    `cluster init --dir single --listen 127.0.0.1:${r.cluster.portBase + 6}`,
    "with one server, n1",
  );
  const moved = `127.0.0.1:${r.cluster.portBase + 7}`;
  await r.nl(`node move --dir single/n1 --listen ${moved}`, `n1 has the address ${moved}`);
  await r.nl("service install --dir single/n1 --unit-dir units", "wrote");
  expect(await Bun.file(r.lab.path("units/nl.service")).text()).toContain("single/n1");
  const stdin = `${JSON.stringify({ kind: "find", flags: { dir: r.lab.path("single/n1") } })}\n`;
  await r.nl(["install-node", r.binary], /"inspected".*"nodeId":"n1"/, { stdin });
}
