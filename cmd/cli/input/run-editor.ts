import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { nlFailure } from "../nl-failure.ts";
import { UsageError } from "../usage-error.ts";
import type { World } from "../world.ts";

/** Returns a function that opens a file in the user's editor, and throws if the editor fails. */
export function findEditor({ env, inIsTerminal }: World): (path: string) => Promise<void> {
  const editor = env["VISUAL"] || env["EDITOR"] || (inIsTerminal ? "vi" : "");
  if (editor === "") throw new UsageError("there is no terminal for an editor", "set EDITOR");
  return async (path) => {
    // The variable may contain arguments, as in `code --wait`.
    const { exited } = Bun.spawn(["/bin/sh", "-c", `${editor} "$@"`, "sh", path], {
      env,
      stdio: ["inherit", "inherit", "inherit"],
    });
    // Ctrl-C belongs to the editor.
    const ignore = (): void => {};
    process.on("SIGINT", ignore);
    const code = await exited.finally(() => process.off("SIGINT", ignore));
    if (code === 0) return;
    const message = cleanLine(`the editor ${editor} exited with ${code}, so nothing was changed`);
    throw nlFailure("refused", message, "to choose another editor, set EDITOR");
  };
}
