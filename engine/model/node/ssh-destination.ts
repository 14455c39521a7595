const DESTINATION = /^(?:ssh:\/\/)?(?:\w[\w.@+-]*@)?(?:[\w:][\w.:%-]*|\[[\da-f:]+\](?::\d+)?)$/i;
const LENGTH_MAX = 512;

/** ssh passes parts of a destination to a shell (ProxyCommand), so only plain names are accepted. */
export const isSshDestination = (text: string): boolean =>
  text.length <= LENGTH_MAX && DESTINATION.test(text);
