import { type NlError, nlError } from "../model/error-code.ts";

/** The name under which a set of files is applied. It limits `nl apply --prune`, and grants nothing. */
const PROJECT_NAME = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/;
export const PROJECT_NAME_HINT = "use 1 to 63 letters, digits, _ . or -";

/** A request without a project keeps the stored one. */
export const projectNameError = (name: string | undefined): NlError | null =>
  name === undefined || PROJECT_NAME.test(name)
    ? null
    : nlError("invalid_argument", `"${name}" is not a valid project name`, PROJECT_NAME_HINT);
