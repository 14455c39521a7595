import { expect, test } from "bun:test";
import type { Losses, MachineLoss } from "../../model/node/losses.ts";
import { lossEffects, lossWarnings, survivalText, warningLine } from "./loss-text.ts";

const machine = (name: string, change: Partial<MachineLoss> = {}): MachineLoss => ({
  name,
  nodes: [name],
  servers: [name],
  voters: [name],
  down: false,
  quorumLost: false,
  schedules: [],
  templates: [],
  keptFiles: [],
  notifications: false,
  signOn: false,
  sharesHostWith: [],
  ...change,
});

/** The summary, followed by the warnings. */
function report(machines: MachineLoss[], change: Partial<Losses> = {}): readonly string[] {
  const none = { stopped: [], differences: [], unpublished: [], loopback: [] };
  const losses = { machines, ...none, ...change };
  return [survivalText(losses), ...lossWarnings(losses).map(warningLine)];
}

const CRITICAL = { quorumLost: true };

test("one machine hears only of the schedules that cannot run", () => {
  const stopped = ["a", "b"].map((name) => ({ name, reason: "n1 is drained" }));

  expect(report([])).toEqual([""]);
  expect(report([], { stopped })[1]).toStartWith("schedules a, b cannot run now: n1 is drained");
});

test("a schedule that needs one machine is listed without a warning", () => {
  const desk = machine("desk", { schedules: ["backup", "invoices"] });

  expect(report([desk, machine("a"), machine("b")])).toEqual([
    "the loss of any one machine; 2 schedules need desk",
  ]);
  expect(lossEffects(desk)).toEqual(["2 schedules wait for it: backup, invoices"]);
  expect(lossEffects(machine("a"))).toEqual(["nothing stops"]);
});

test("a second machine causes a warning only if it has a server", () => {
  const desk = machine("desk", CRITICAL);
  const worker = machine("box", { servers: [] });

  expect(report([desk, worker])).toEqual([""]);
  expect(report([{ ...desk, servers: ["n1", "n2", "n3"] }, worker])).toEqual([
    "the loss of any one machine except desk",
  ]);
  expect(report([desk, machine("box")])[1]).toMatch(/if desk is lost.*manual.*last writes/);
});

test("nothing is promised after a loss", () => {
  const machines = [machine("x", { down: true }), machine("a", CRITICAL), machine("b", CRITICAL)];

  expect(report(machines)).toEqual([
    "no further loss of a machine",
    expect.stringContaining("stops if a or b is lost"),
  ]);
});

test("a machine with most of the votes is not blamed on impaired voters", () => {
  const desk = machine("desk", { ...CRITICAL, voters: ["n1", "n2", "n3"] });

  expect(report([desk, machine("a"), machine("b")])[1]).toContain("at least half of the votes");
});

test("nl cluster add is the remedy only for the settings that it copies", () => {
  const groups = [{ nodes: ["a"] }, { nodes: ["b", "c"] }];
  const differences = ["notify-host", "oidc-*"].map((setting) => ({ setting, groups }));

  const [, copied, own] = report([machine("a"), machine("b"), machine("c")], { differences });

  expect(copied).toMatch(
    /^notify-host differs between the servers \(a\) and \(b, c\).*cluster add/,
  );
  expect(own).toMatch(/^oidc-\* differs[^;]*; set equal values/);
});
