import csvParser from "papaparse/papaparse.min.js" with { type: "text" };
import { RUNTIME_PATH } from "../../model/node/runtime-path.ts";
import { toBase64 } from "../jobs/sandbox-syntax.ts";
import fetchBytes from "./built-in/fetch-bytes.mjs" with { type: "text" };
import processImage from "./built-in/process-image.mjs" with { type: "text" };
import readCsv from "./built-in/read-csv.mjs" with { type: "text" };
import readNumbers from "./built-in/read-numbers.mjs" with { type: "text" };
import runPacked from "./built-in/run-packed.mjs" with { type: "text" };
import scrapePage from "./built-in/scrape-page.mjs" with { type: "text" };
import singleColumn from "./built-in/single-column.mjs" with { type: "text" };
import summarizeData from "./built-in/summarize-data.mjs" with { type: "text" };

const FETCH_PARAMETERS = [
  {
    name: "allow_hosts",
    default: "",
    description: "Comma-separated hosts that may be contacted (default: only the host of the URL)",
  },
  { name: "max_bytes", type: "integer", default: 10_485_760, description: "Maximum download size" },
];

/** A script for nl's own runtime, which process sandboxes have, so that no image is needed. */
const script = (name: string, text: string) => ({
  driver: "process",
  env: { BUN_BE_BUN: "1" },
  command: [RUNTIME_PATH, `/run/nl/${name}`],
  // Base64, because the scripts contain `${…}` that are not placeholders.
  files: {
    "/run/nl/fetch-bytes.mjs": { base64: toBase64(fetchBytes) },
    [`/run/nl/${name}`]: { base64: toBase64(text) },
  },
});

/** Larger scripts travel in the environment, because `files` share 64 KiB with the payload. */
const packedScript = (modules: Readonly<Record<string, string>>) => ({
  driver: "process",
  env: { BUN_BE_BUN: "1", PACKED_MODULES: Bun.gzipSync(JSON.stringify(modules)).toBase64() },
  command: [RUNTIME_PATH, "--eval", runPacked],
});

const IMAGE_PROCESSING = {
  description: "Transform an image from the payload or a URL and write it to standard output",
  parameters: [
    {
      name: "url",
      default: "",
      description: "Image URL, instead of a payload; requires --network bridge",
    },
    {
      name: "width",
      type: "integer",
      default: 0,
      description: "Width in pixels; 0 scales with the height",
    },
    {
      name: "height",
      type: "integer",
      default: 0,
      description: "Height in pixels; 0 scales with the width",
    },
    {
      name: "fit",
      type: "choice",
      choices: ["inside", "fill"],
      default: "inside",
      description: "If both width and height are set: fit inside them, or fill them exactly",
    },
    { name: "rotate", type: "choice", choices: ["0", "90", "180", "270"], default: "0" },
    { name: "grayscale", type: "boolean", default: false },
    { name: "format", type: "choice", choices: ["same", "jpeg", "png", "webp"], default: "same" },
    {
      name: "quality",
      type: "integer",
      default: 80,
      description: "JPEG and WebP quality, 1 to 100",
    },
    { name: "ops", type: "json", default: {}, description: "The same options as a JSON object" },
    ...FETCH_PARAMETERS,
  ],
  ...script("process-image.mjs", processImage),
  resources: { cpu: 1, memory: "512Mi" },
};

const WEB_SCRAPING = {
  description: "Print the matches of a CSS selector or a pattern on a web page, one per line",
  parameters: [
    { name: "url", description: "HTTP or HTTPS URL; the default scheme is https" },
    { name: "selector", default: "", description: "CSS selector, such as h2.title" },
    {
      name: "attribute",
      default: "",
      description: "Attribute to print instead of the element's text",
    },
    {
      name: "regex",
      default: "",
      description: "Regular expression; prints the first capture group if there is one",
    },
    ...FETCH_PARAMETERS,
  ],
  ...script("scrape-page.mjs", scrapePage),
  network: "bridge",
  timeout: "5m",
};

const DATA_ANALYSIS = {
  description:
    "Print statistics for each column of CSV or JSON data, or pass the data to a command after --",
  parameters: [
    { name: "delimiter", default: "auto", description: "CSV field separator" },
    { name: "header", default: "auto", description: "Line number of the CSV header, or none" },
    {
      name: "decimal",
      type: "choice",
      choices: ["auto", "point", "comma"],
      default: "auto",
      description: "Decimal mark",
    },
  ],
  ...packedScript({
    "main.mjs": summarizeData,
    "read-csv.mjs": readCsv,
    "read-numbers.mjs": readNumbers,
    "single-column.mjs": singleColumn,
    "node_modules/papaparse/papaparse.min.js": csvParser,
  }),
};

const TEST_SLEEP = {
  description: "Sleep for a given time, or until stopped",
  parameters: [{ name: "seconds", type: "number", default: 30 }],
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is a place of the template.
  command: ["sleep", "${seconds}"],
};

const CUSTOM = {
  description: "Run the payload as a script, with sh or the interpreter in its #! line",
  payload: "/work/payload",
  run: `if [ ! -e /work/payload ]; then
  echo "there is nothing to run: --payload FILE" >&2
  exit 2
fi
exec /work/payload`,
};

/** The built-in templates, as JSON. A stored template with the same name takes precedence. */
export const BUILT_IN_TEMPLATES: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries({
    image_processing: IMAGE_PROCESSING,
    web_scraping: WEB_SCRAPING,
    data_analysis: DATA_ANALYSIS,
    test_sleep: TEST_SLEEP,
    custom: CUSTOM,
  }).map(([name, template]) => [name, JSON.stringify(template)]),
);
