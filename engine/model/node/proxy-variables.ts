/** The variables from which curl, pip, git and most other programs take their proxy. */
export const isProxyVariable = (name: string): boolean =>
  /^(?:https?|ftp|all|no)_proxy$/i.test(name);

/** The scheme is optional, and a user name alone can be a token. */
export const hasProxyCredential = (value: string): boolean => value.includes("@");
