/** Several cron expressions are stored and reported as one text. */

export const CRON_EXPRESSIONS_MAX = 10;

export const cronExpressions = (cron: string): readonly string[] =>
  cron.split(";").map((expression) => expression.trim());

export const joinCron = (expressions: readonly string[]): string =>
  expressions.join(";").trim().replace(/\s+/g, " ").replace(/ ?; ?/g, "; ");

/** An expression for every hour follows elapsed time. Any other runs once for each wall time. */
export const runsEveryHour = (expression: string): boolean =>
  /^(?:@hourly$|\S+\s+[*?]\s)/i.test(expression);
