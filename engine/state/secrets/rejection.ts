export type SecretRejection =
  | { readonly kind: "too-many-secrets"; readonly limit: number }
  | { readonly kind: "unknown-secret"; readonly name: string }
  | { readonly kind: "not-your-secret"; readonly name: string }
  | { readonly kind: "secret-of-others"; readonly name: string };
