/** Commands that work under cron, and lose something as jobs. */

export const SERVICE_WARNING =
  "may start a service, and nl kills every process that outlives its command; " +
  "start it with systemctl --user (nl help jobs), or keep this line in the crontab";

export const REDIRECT_WARNING =
  "nl logs and failure messages will lack the output that this and any similar line redirect; " +
  "remove the redirection, and nl stores the output";

const STARTS = /(?<![a-z]|--)(?:(?:re)?start|nohup|setsid|tmux|screen)(?![a-z])/i;
/** The service is then a child of their daemon. */
const MANAGERS = /(?:^|[\s/])(?:systemctl|supervisorctl|docker|docker-compose)\s/;

export const mayStartService = (command: string): boolean =>
  command.split(/[;|&]/).some((part) => STARTS.test(part) && !MANAGERS.test(part));

/** A plain `>FILE` usually has the command's data, not its messages. */
const TO_LOG = />>|&>|2>(?!&)|>\s*[^\s>]*(?:\.log\b|\/dev\/null|\s2>&1)/;

export const redirectsMessages = (command: string): boolean =>
  TO_LOG.test(command.replaceAll(/"[^"]*"|'[^']*'/g, (text) => text.replaceAll(">", "")));
