/** Adds the API version, within which field names never change. */
export const versioned = <Data extends object>(data: Data) => ({ api: "v1", ...data });
