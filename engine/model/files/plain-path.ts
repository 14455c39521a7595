/** Normalizes a path: no `//`, no `/./`, no trailing slash. */
export const plainPath = (path: string): string =>
  `/${path
    .split("/")
    .filter((part) => part !== "" && part !== ".")
    .join("/")}`;
