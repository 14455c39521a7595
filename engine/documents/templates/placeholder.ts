import { PARAMETER_PREFIX } from "../../model/jobs/run-parameters.ts";

/** `${name}` in a template. */
export const PLACEHOLDER = /\$\{([A-Za-z][A-Za-z0-9_]*)\}/g;

/** The environment variable in which a job finds the value of a parameter. */
export const variableOf = (name: string): string => `${PARAMETER_PREFIX}${name}`;

/**
 * The start of a placeholder with one of the shell's modifiers, such as `${name:-`, `${name%` or
 * `${#name}`. The groups are the prefix, the name and the operator.
 */
export const MODIFIED = /\$\{([#!]?)([A-Za-z]\w*)(:?[-=?+]|[:%#/^,@]|(?=\})(?<=[#!]\w+))/g;
