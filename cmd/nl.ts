import { measureCellsWith } from "../engine/ui/view/cell-width.ts";
import { type Dispatch, dispatch, VERSION_FLAGS } from "./cli/dispatch.ts";
import { requireUtf8Arguments } from "./cli/input/invalid-utf8.ts";
import { prescanArgs } from "./cli/prescan-args.ts";
import { handOverToCoreutils } from "./cli/process/coreutils-nl.ts";
import { compileLate } from "./cli/process/jit-policy.ts";
import { asTyped, impliedCommand, SLURM_COMMANDS } from "./cli/program-name.ts";
import { report } from "./cli/report-error.ts";
import { versionLine } from "./cli/version.ts";
import type { World } from "./cli/world.ts";
import { inContext } from "./connection/contexts.ts";
import { TOPICS } from "./help/topics.ts";
import { outputFormat } from "./print/print.ts";
import { tree } from "./tree.ts";

const commandLine = [...impliedCommand(process.argv0, process.env), ...process.argv.slice(2)];
await handOverToCoreutils(commandLine);
if (isVersionRequest(commandLine)) console.log(versionLine());
else await start(commandLine);

/** Scripts call this often, so it is answered before anything else is loaded. */
function isVersionRequest([first = "", ...rest]: readonly string[]): boolean {
  return rest.length === 0 && (first === "version" || VERSION_FLAGS.has(first));
}

async function start(words: readonly string[]): Promise<never> {
  measureCellsWith(Bun.stringWidth);
  const { leave, realWorld } = await import("./cli/real-world.ts");
  return leave(await main(words, realWorld()));
}

async function main(words: readonly string[], world: World): Promise<number> {
  try {
    // These commands have Slurm's options, so they are not in the command tree.
    const slurm = SLURM_COMMANDS.find((name) => words[0] === "slurm" && words[1] === name);
    if (slurm !== undefined) {
      const { runSlurmCommand } = await import("./slurm/run-slurm-command.ts");
      return await runSlurmCommand(slurm, words.slice(2), world);
    }
    const found = await dispatch(tree, words);
    if (found.kind === "run") {
      const { command, args } = found;
      await compileLate(command);
      // Reject an unknown output format before reading any configuration.
      outputFormat(args);
      requireUtf8Arguments(words);
      const given = command.strict.ignoresContext ? args : inContext(args, world.env);
      return await command.start(given, world);
    }
    world.out(
      found.kind === "topic" ? await topicText(found.name, world) : await helpText(found, world),
    );
    return 0;
  } catch (error) {
    return report(error, world, prescanArgs(words));
  }
}

async function topicText(name: string, { env, columns }: World): Promise<string> {
  const { renderPage } = await import("./help/render-page.ts");
  const markdown = (await TOPICS.get(name)?.(tree)) ?? "";
  return renderPage(markdown, { columns, asTyped: (line) => asTyped(line, env) });
}

async function helpText(
  { command, path, isComplete }: Extract<Dispatch, { kind: "help" }>,
  world: World,
): Promise<string> {
  const { renderHelp } = await import("./cli/render-help.ts");
  const typed = (line: string) => asTyped(line, world.env);
  return renderHelp(command, { path, isComplete, columns: world.columns, asTyped: typed });
}
