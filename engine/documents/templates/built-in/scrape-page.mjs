import { fail, fetchBytes, parameter } from "./fetch-bytes.mjs";

/** Prints the matches of a selector or a pattern, one per line; with neither, the whole page. */

const NAMED = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'", nbsp: " " };

const page = await fetchBytes(parameter("url"));
const [selector, attribute, pattern] = ["selector", "attribute", "regex"].map(parameter);
if (selector === "" && pattern === "") {
  process.stdout.write(page);
} else {
  const texts = selector === "" ? [page.toString()] : selected(page, selector);
  const found = pattern === "" ? texts : texts.flatMap(matches(pattern));
  for (const text of found) console.log(text.replace(/\s+/g, " ").trim());
  console.error(`${found.length} found`);
}

function selected(html, wanted) {
  const found = [];
  const open = new Set();
  const rewriter = new HTMLRewriter().onDocument({
    text: ({ text }) => {
      for (const one of open) one.text += text;
    },
  });
  try {
    rewriter.on(wanted, {
      element(element) {
        const one = { text: attribute === "" ? "" : element.getAttribute(attribute) };
        if (one.text === null) return;
        found.push(one);
        if (attribute !== "" || !element.canHaveContent) return;
        open.add(one);
        element.onEndTag(() => void open.delete(one));
      },
    });
  } catch (error) {
    fail(`selector: ${wanted} is not a valid CSS selector (${error.message})`);
  }
  rewriter.transform(html.toString());
  return found.map(({ text }) => decoded(text));
}

function decoded(text) {
  return text.replace(/&(?:#x([\da-f]+)|#(\d+)|(\w+));/gi, (whole, hex, number, name) => {
    if (name !== undefined) return NAMED[name] ?? whole;
    const code = hex === undefined ? Number(number) : Number.parseInt(hex, 16);
    return code <= 0x10ffff ? String.fromCodePoint(code) : whole;
  });
}

/** Returns the first capture group, if there is one. */
function matches(source) {
  try {
    const regex = new RegExp(source, "gu");
    return (text) => [...text.matchAll(regex)].map(([whole, group]) => group ?? whole);
  } catch (error) {
    return fail(`regex: ${error.message}`);
  }
}
