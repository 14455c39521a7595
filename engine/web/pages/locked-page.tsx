/** Nobody is logged in: the way in is on the terminal, where somebody already is. */
export function LockedPage() {
  return (
    <main className="locked">
      <h1>nl</h1>
      <p>You are not signed in. On a machine with access to the cluster, run:</p>
      <pre>nl ui</pre>
      <p>Then open the URL that it prints.</p>
    </main>
  );
}
