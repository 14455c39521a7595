/** Labels of a job that say where its spec is from. */
export const TYPE_LABEL = "nl.template";
export const VERSION_LABEL = "nl.template-version";
