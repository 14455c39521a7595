import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import PostalMime, { type Email } from "postal-mime";
import { SMTPServer, type SMTPServerOptions } from "smtp-server";
import { assert } from "../../lib/assert.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import { createAuthority, issueNodeCertificate } from "../../security/certificates/certificates.ts";

type Received = Email & {
  readonly raw: string;
  readonly recipients: readonly string[];
  readonly isEncrypted: boolean;
};

const rejection = (responseCode: number): Error =>
  Object.assign(new Error("private text of the server"), { responseCode });

/**
 * An SMTP server on loopback, by default with STARTTLS and a CA of its own. It rejects a
 * recipient such as `451@example.com` with that status.
 */
export async function startMailServer({
  login,
  ...options
}: SMTPServerOptions & { /** `USER:PASSWORD`. */ readonly login?: string } = {}) {
  const received: Received[] = [];
  const logins: string[] = [];
  const { caPem, keyPem, certificatePem } = await createCertificates();
  const server = new SMTPServer({
    key: keyPem,
    cert: certificatePem,
    authOptional: login === undefined,
    disableReverseLookup: true,
    closeTimeout: 1,
    onAuth({ username, password }, _, done) {
      logins.push(`${username}:${password}`);
      done(logins.at(-1) === login ? null : rejection(535), { user: username });
    },
    onRcptTo({ address }, _, done) {
      done(/^\d{3}@/.test(address) ? rejection(Number(address.slice(0, 3))) : null);
    },
    onData(stream, { envelope, secure: isEncrypted }, done) {
      const recipients = envelope.rcptTo.map(({ address }) => address);
      void text(stream).then(async (raw) => {
        received.push({ ...(await PostalMime.parse(raw)), raw, recipients, isEncrypted });
        done();
      });
    },
    ...options,
  });
  // A client that rejects the certificate resets the connection.
  server.on("error", () => {});
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  const { port } = server.server.address() as AddressInfo;
  const stop = () => new Promise<void>((done) => server.close(done));
  const url = `smtp://127.0.0.1:${port}`;
  return { url, port, caPem, received, logins, stop, [Symbol.asyncDispose]: stop };
}

export async function createCertificates(address = "127.0.0.1") {
  const now = Date.now() as UnixMillis;
  const authority = await createAuthority({ clusterId: "mail", now });
  assert(authority.ok, "the name of the CA is valid");
  const names = { nodeId: "mail" as NodeId, addresses: [address], now };
  const issued = await issueNodeCertificate(authority.value, names);
  assert(issued.ok, "the name of the server is valid");
  return { ...issued.value, caPem: authority.value.certificatePem };
}
