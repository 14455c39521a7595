/** Tests a text against a pattern in which `*` matches any text, including none. */
export function patternTest(pattern: string): (text: string) => boolean {
  const [beginning = "", ...parts] = pattern.split("*");
  const end = parts.pop();
  if (end === undefined) return (text) => text === pattern;
  return (text) => {
    const last = text.length - end.length;
    if (!text.startsWith(beginning) || !text.endsWith(end)) return false;
    let at = beginning.length;
    for (const part of parts) {
      const found = text.indexOf(part, at);
      if (found < 0) return false;
      at = found + part.length;
    }
    return at <= last;
  };
}
