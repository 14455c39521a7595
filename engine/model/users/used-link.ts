/** Marks the dashboard's address after a login link has failed, so that the page can explain it. */
export const USED_LINK_FRAGMENT = "#used-link";
