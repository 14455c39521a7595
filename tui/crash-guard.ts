/** Leaves the alternate screen, shows the cursor, ends mouse and paste modes. */
const RESTORE = "\u001b[?2026l\u001b[?1006l\u001b[?1002l\u001b[?2004l\u001b[?1049l\u001b[?25h";
const EXIT_BUG = 70;

/**
 * Restores the terminal after an error outside React, which Ink would leave on the alternate screen
 * in raw mode. Returns a function that removes the handlers.
 */
export function guardTerminal(unmount: () => void): () => void {
  const die = (cause: unknown): void => {
    try {
      unmount();
    } finally {
      process.stdout.write(RESTORE);
      if (process.stdin.isTTY) process.stdin.setRawMode(false);
      const text = cause instanceof Error ? cause.message : String(cause);
      process.stderr.write(`nl top: internal error, please report this bug: ${text}\n`);
      process.exit(EXIT_BUG);
    }
  };
  process.on("uncaughtException", die);
  process.on("unhandledRejection", die);
  return () => {
    process.off("uncaughtException", die);
    process.off("unhandledRejection", die);
  };
}
