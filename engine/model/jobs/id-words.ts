/** The words of one selection. Each name takes a search among the flows. */
export const WORDS_MAX = 100;

/** An id or its start, with or without the index of an element, or a UUID of nomad-lite. */
const ID = /^(?:[0-9a-hjkmnp-tv-z]{4,12}(?:\/\d{1,6})?|[0-9a-fA-F-]{32,36})$/;

export const mayBeId = (word: string): boolean => ID.test(word);
