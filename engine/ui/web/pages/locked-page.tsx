import { USED_LINK_FRAGMENT } from "../../../model/users/used-link.ts";
import { currentPath, withBasePath } from "../base-path.ts";
import { type Problem, problemMessage } from "../request.ts";
import { useRequest } from "../use-request.ts";

type Offered = { readonly issuers: readonly { readonly prefix: string; readonly name: string }[] };

/** Shown when the user is not signed in, or has no access. */
export function LockedPage({ problem }: { readonly problem: Problem }) {
  return (
    <main className="locked">
      <h1>nl</h1>
      <p>{problem.status === 403 ? "You have no access." : "You are not signed in."}</p>
      {problem.status !== 401 && <p className="why">{problemMessage(problem)}</p>}
      {location.hash === USED_LINK_FRAGMENT && (
        <p className="why">This link has expired or has already been used.</p>
      )}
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
