/** The job labels that record which template its spec came from. */
export const TYPE_LABEL = "nl.template";
export const VERSION_LABEL = "nl.template-version";
