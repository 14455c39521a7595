/** Commands that work under cron, and lose something as jobs. */

export const REDIRECT_WARNING =
  "nl logs and failure messages will lack the output that this and any similar line redirect; " +
  "remove the redirection, and nl stores the output";

/** A plain `>FILE` usually has the command's data, not its messages. */
const TO_LOG = />>|&>|2>(?!&)|>\s*[^\s>]*(?:\.log\b|\/dev\/null|\s2>&1)/;

export const redirectsMessages = (command: string): boolean =>
  TO_LOG.test(command.replaceAll(/"[^"]*"|'[^']*'/g, (text) => text.replaceAll(">", "")));
