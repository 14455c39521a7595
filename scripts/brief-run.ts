/** In a process that runs most of its code briefly, the top compiler tier costs more than it saves. */
export const BRIEF_RUN_SETTINGS = { BUN_JSC_useFTLJIT: "0" } as const;
