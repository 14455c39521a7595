/** A script that jobs run, as text. */
declare module "*.mjs" {
  const text: string;
  export = text;
}
