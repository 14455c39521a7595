import { writeFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import PostalMime from "postal-mime";
import { SMTPServer } from "smtp-server";
import { createCertificates } from "../../../engine/notifications/testing/mail-server.ts";

/**
 * An HTTPS receiver and mail servers with STARTTLS, under one private CA. Prints a line for each
 * message. The arguments are the CA's file to write, the address, and the ports.
 */

const [caFile = "", address = "", ...ports] = process.argv.slice(2);
const [chatPort = 0, ...mailPorts] = ports.map(Number);
const { caPem, certificatePem: cert, keyPem: key } = await createCertificates(address);

const print = (port: number, from: string | undefined, body: string | undefined): void =>
  console.log(JSON.stringify({ port, from, body }));

Bun.serve({
  hostname: address,
  port: chatPort,
  tls: { cert, key },
  async fetch(request, server) {
    print(chatPort, server.requestIP(request)?.address, await request.text());
    return new Response();
  },
});

for (const port of mailPorts) {
  const server = new SMTPServer({
    cert,
    key,
    authOptional: true,
    disableReverseLookup: true,
    async onData(stream, { remoteAddress }, done) {
      print(port, remoteAddress, (await PostalMime.parse(await text(stream))).text);
      done();
    },
  });
  // A client that rejects the certificate resets the connection.
  server.on("error", () => {});
  await new Promise<void>((done) => server.listen(port, address, done));
}

writeFileSync(caFile, caPem);
