import { currentPath, withBasePath } from "../base-path.ts";
import { useRequest } from "../use-request.ts";

type Offered = { readonly issuers: readonly { readonly prefix: string; readonly name: string }[] };

/** Shown when the user is not signed in. */
export function LockedPage() {
  return (
    <main className="locked">
      <h1>nl</h1>
      <p>You are not signed in.</p>
      <SingleSignOn />
      <p>To sign in from a terminal with access to the cluster, run:</p>
      <pre>nl ui</pre>
      <p>Then open the URL that it prints.</p>
      <p>
        Without a terminal, ask an administrator for an invitation: <code>nl user invite</code>
      </p>
    </main>
  );
}

/** One button for each identity provider. The login returns to the current page. */
function SingleSignOn() {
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
