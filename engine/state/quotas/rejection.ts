export type QuotaRejection =
  | { readonly kind: "over-quota"; readonly principal: string; readonly limit: number }
  | { readonly kind: "too-many-quotas"; readonly limit: number };
