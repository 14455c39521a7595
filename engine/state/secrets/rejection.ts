import { limitReached, nlError } from "../../model/error-code.ts";

type Named = { readonly name: string };

export const SECRET_REJECTIONS = {
  "too-many-secrets": limitReached("secrets", "remove a secret first: nl secret rm NAME"),
  "unknown-secret": ({ name }: Named) =>
    nlError("not_found", `secret ${name} not found`, `nl secret set ${name} FILE`),
  "not-your-secret": ({ name }: Named) =>
    nlError(
      "forbidden",
      `secret ${name} belongs to another user`,
      "only its owner or an administrator can change it; for your own secret, choose another name",
    ),
  "secret-of-others": ({ name }: Named) =>
    nlError(
      "forbidden",
      `your jobs are not allowed to use secret ${name}`,
      "ask its owner to add you: nl secret set --users",
    ),
};
