/** A job script, imported as text. */
declare module "*.mjs" {
  const text: string;
  export = text;
}
