import type { LocalCluster } from "../../tests/cluster/harness/local-cluster.ts";
import type { Terminal } from "../../tests/cluster/harness/terminal.ts";
import type { Frame, Recording } from "./terminal-svg.ts";

const FRAME_MILLIS = 200;
/** The time that a viewer needs for a screen. */
const READ_MILLIS = 2_000;
const KEY_MILLIS = 300;
const TITLE = "nl top: the leader is killed, jobs continue, a node is drained and leadership moves";

type Stage = { readonly cluster: LocalCluster; readonly terminal: Terminal };

/** Records an open `nl top` in real time. Only the caption in the last row is added. */
export async function recordTop(stage: Stage, columns: number): Promise<Recording> {
  const frames: Frame[] = [];
  const start = performance.now();
  let caption = "";
  let isPlaying = true;
  const played = play(stage, (text) => {
    caption = text;
  }).finally(() => {
    isPlaying = false;
  });
  while (isPlaying) {
    const atMillis = frames.length === 0 ? 0 : performance.now() - start;
    const screen = await stage.terminal.coloredScreen();
    frames.push({ atMillis, screen: `${screen}\n\u001b[0;1;36m ${caption}\n` });
    await Bun.sleep(FRAME_MILLIS);
  }
  await played;
  return { frames, durationMillis: Math.round(performance.now() - start), columns, title: TITLE };
}

async function play({ cluster, terminal }: Stage, show: (caption: string) => void): Promise<void> {
  const killed = await cluster.leader();
  show("Three nodes run jobs. What needs attention comes first.");
  await terminal.untilShows(/^ > ✗/m);
  await Bun.sleep(READ_MILLIS);

  show("Enter shows why it has failed.");
  await terminal.press("Enter");
  await terminal.untilShows(/output · .*complete/);
  await Bun.sleep(READ_MILLIS);
  await terminal.press("Escape");
  await terminal.untilShows(/^ > ✗/m);
  await terminal.press("Down");

  show(`kill -9 the leader, ${killed}. Another node takes over, and the jobs continue.`);
  await cluster.kill(killed);
  await terminal.untilShows(new RegExp(`leader (?!${killed})n\\d[^]*${killed} .*down`));
  await Bun.sleep(READ_MILLIS);

  show(`${killed} is started again, and catches up.`);
  await cluster.nl(["node", "start", killed]);
  await terminal.untilShows(new RegExp(`${killed} .*follower +ready`));
  await Bun.sleep(READ_MILLIS / 2);

  const leader = await cluster.leader();
  const drained = cluster.nodeIds.find((id) => id !== killed && id !== leader) ?? "";
  show(`d drains ${drained} for maintenance.`);
  await confirmOn(terminal, drained, "d");
  await terminal.untilShows(new RegExp(`${drained} .*drain`));
  await Bun.sleep(READ_MILLIS);

  show(`t transfers leadership back to ${killed}.`);
  await confirmOn(terminal, killed, "t");
  await terminal.untilShows(new RegExp(`leader ${killed}`));
  await Bun.sleep(READ_MILLIS * 1.5);
}

async function confirmOn(terminal: Terminal, nodeId: string, key: string): Promise<void> {
  const selected = new RegExp(`^ > ${nodeId} `, "m");
  for (const move of ["Down", "Down", "Down", "Up", "Up", "Up"]) {
    if (selected.test(await terminal.screen())) break;
    await terminal.press(move);
    await Bun.sleep(KEY_MILLIS);
  }
  await terminal.untilShows(selected);
  await terminal.type(key);
  await terminal.untilShows(/\[ Yes \]/);
  await Bun.sleep(READ_MILLIS * 0.75);
  await terminal.type("y");
}
