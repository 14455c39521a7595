/** A job script, imported as text. */
declare module "*.mjs" {
  const text: string;
  export = text;
}

declare module "papaparse/papaparse.min.js" {
  const text: string;
  export = text;
}
