const LENGTH_MAX = 128;

/** Any non-empty name without `=` or NUL is valid, as in Docker. */
export const isVariableName = (text: string): boolean =>
  text !== "" && text.length <= LENGTH_MAX && !/[=\0]/.test(text) && text.isWellFormed();

/** Whether a shell can set a variable of this name. */
export const isShellName = (text: string): boolean => /^[A-Za-z_][A-Za-z0-9_]*$/.test(text);

/** The variable in which later jobs find the result of the job with this name. */
export const resultVariable = (name: string): string => `NL_RESULT_${suffixOf(name)}`;

/** The variable with the id of the run of this schedule that has released a dependent run. */
export const neededRunVariable = (schedule: string): string => `NL_NEEDS_${suffixOf(schedule)}`;

const suffixOf = (name: string): string => name.toUpperCase().replaceAll(/[^A-Z0-9]/g, "_");
