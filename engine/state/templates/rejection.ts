export type TemplateRejection =
  | { readonly kind: "too-many-templates" }
  | { readonly kind: "unknown-template"; readonly name: string };
