/** The name of the job with which nl tests a node that it has added, upgraded or restarted. */
export const TEST_JOB_NAME = "nl-cluster-add";
