/** A Perl program, imported as text. */
declare module "*.pl" {
  const text: string;
  export = text;
}
