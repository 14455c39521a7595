export type AccessRejection =
  /** The id of a job or flow belongs to another user. */
  | { readonly kind: "id-taken"; readonly id: string }
  | { readonly kind: "unknown-user"; readonly name: string }
  | { readonly kind: "too-many-users"; readonly limit: number }
  | { readonly kind: "too-many-credentials"; readonly limit: number }
  /** The caller lost the admin role while the command was in flight. */
  | { readonly kind: "not-an-admin"; readonly name: string }
  | { readonly kind: "last-admin"; readonly name: string }
  /** Decided by the API: the replicated state does not record who sent an upload. */
  | { readonly kind: "not-your-upload"; readonly hash: string };
