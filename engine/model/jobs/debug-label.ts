/** The label of a debug job. Its value is the id of the job that is being debugged. */
export const DEBUG_LABEL = "nl.debug";
