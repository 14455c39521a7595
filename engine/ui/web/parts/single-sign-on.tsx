import { currentPath, withBasePath } from "../base-path.ts";
import { useRequest } from "../use-request.ts";

type Offered = { readonly issuers: readonly { readonly prefix: string; readonly name: string }[] };

/** One button for each identity provider. The login returns to the current page. */
export function SingleSignOn() {
  const { value } = useRequest<Offered>("/login/issuers", "");
  return value?.issuers.map(({ prefix, name }) => (
    <p key={prefix}>
      <button type="button" className="strong" onClick={() => signIn(prefix)}>
        Sign in with {name}
      </button>
    </p>
  ));
}

function signIn(issuer: string): void {
  const query = new URLSearchParams({ issuer, next: currentPath() });
  location.assign(withBasePath(`/login/sso?${query}`));
}
