import { RUNTIME_PATH } from "../../model/node/runtime-path.ts";
import { toBase64 } from "../jobs/sandbox-syntax.ts";
import fetchBytes from "./built-in/fetch-bytes.mjs" with { type: "text" };
import processImage from "./built-in/process-image.mjs" with { type: "text" };
import scrapePage from "./built-in/scrape-page.mjs" with { type: "text" };
import summarizeData from "./built-in/summarize-data.mjs" with { type: "text" };

const FETCH_PARAMETERS = [
  {
    name: "allow_hosts",
    default: "",
    description: "Hosts that may be asked, with commas; without it only that of the URL",
  },
  { name: "max_bytes", type: "integer", default: 10_485_760, description: "Of what is fetched" },
];

/** A script for nl's own runtime, which process sandboxes have, so that no image is needed. */
const script = (name: string, text: string) => ({
  driver: "process",
  env: { BUN_BE_BUN: "1" },
  command: [RUNTIME_PATH, `/run/nl/${name}`],
  // In base64: these texts have places of their own.
  files: {
    "/run/nl/fetch-bytes.mjs": { base64: toBase64(fetchBytes) },
    [`/run/nl/${name}`]: { base64: toBase64(text) },
  },
});

const IMAGE_PROCESSING = {
  description: "An image from the payload or a URL, changed, on standard output",
  parameters: [
    { name: "url", default: "", description: "Instead of a payload; needs --network bridge" },
    { name: "width", type: "integer", default: 0, description: "Pixels; 0: as the height says" },
    { name: "height", type: "integer", default: 0, description: "Pixels; 0: as the width says" },
    {
      name: "fit",
      type: "choice",
      choices: ["inside", "fill"],
      default: "inside",
      description: "With both: fit inside, or fill exactly",
    },
    { name: "rotate", type: "choice", choices: ["0", "90", "180", "270"], default: "0" },
    { name: "grayscale", type: "boolean", default: false },
    { name: "format", type: "choice", choices: ["same", "jpeg", "png", "webp"], default: "same" },
    { name: "quality", type: "integer", default: 80, description: "Of jpeg and webp, 1 to 100" },
    { name: "ops", type: "json", default: {}, description: "The same as fields of an object" },
    ...FETCH_PARAMETERS,
  ],
  ...script("process-image.mjs", processImage),
  resources: { cpu: 1, memory: "512Mi" },
};

const WEB_SCRAPING = {
  description: "What a selector or a pattern finds on a page, a line each",
  parameters: [
    { name: "url", description: "http or https; https without a scheme" },
    { name: "selector", default: "", description: "CSS, such as h2.title" },
    { name: "attribute", default: "", description: "Of what is selected, instead of its text" },
    { name: "regex", default: "", description: "Its first group, where it has one" },
    ...FETCH_PARAMETERS,
  ],
  ...script("scrape-page.mjs", scrapePage),
  network: "bridge",
  timeout: "5m",
};

const DATA_ANALYSIS = {
  description:
    "Numbers of each column of a CSV or of JSON; or a command of yours, after --, reads it",
  parameters: [{ name: "delimiter", default: ",", description: "Between the fields of a CSV" }],
  ...script("summarize-data.mjs", summarizeData),
};

const TEST_SLEEP = {
  description: "Sleeps, and ends when it is told to",
  parameters: [{ name: "seconds", type: "number", default: 30 }],
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is a place of the template.
  command: ["sleep", "${seconds}"],
};

const CUSTOM = {
  description: "Runs its payload: a script for sh, or for what its #! names",
  payload: "/work/payload",
  run: `if [ ! -e /work/payload ]; then
  echo "there is nothing to run: --payload FILE" >&2
  exit 2
fi
exec /work/payload`,
};

/** Templates that every cluster has, as JSON. One of the cluster's own goes before its namesake here. */
export const BUILT_IN_TEMPLATES: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries({
    image_processing: IMAGE_PROCESSING,
    web_scraping: WEB_SCRAPING,
    data_analysis: DATA_ANALYSIS,
    test_sleep: TEST_SLEEP,
    custom: CUSTOM,
  }).map(([name, template]) => [name, JSON.stringify(template)]),
);
