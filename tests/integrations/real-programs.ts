import type { Requirement } from "../support/requirements.ts";

/** A small task for an installed program. Its script starts in an empty directory. */
export type RealProgram = {
  readonly name: string;
  readonly needs: readonly Requirement[];
  readonly files?: Readonly<Record<string, string>>;
  readonly script: string;
  /** Part of the output, which shows that the task was done. */
  readonly prints: string;
  /** Only the release tier runs it. */
  readonly isCostly?: true;
};

const TLS_JAVA = `
import java.net.InetAddress;
import java.security.KeyStore;
import javax.net.ssl.*;

public class Tls {
  public static void main(String[] arguments) throws Exception {
    char[] password = "secret".toCharArray();
    KeyStore store = KeyStore.getInstance(new java.io.File("keys.p12"), password);
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, password);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    var loopback = InetAddress.getLoopbackAddress();
    var server = context.getServerSocketFactory().createServerSocket(0, 1, loopback);
    new Thread(() -> {
      try (var peer = server.accept()) {
        peer.getOutputStream().write(42);
      } catch (Exception error) {
        error.printStackTrace();
      }
    }).start();
    try (var client = context.getSocketFactory().createSocket(loopback, server.getLocalPort())) {
      int received = client.getInputStream().read();
      System.out.println(received + " over " + ((SSLSocket) client).getSession().getProtocol());
    }
    trust.init((KeyStore) null);
    var system = (X509TrustManager) trust.getTrustManagers()[0];
    System.out.println(system.getAcceptedIssuers().length + " authorities");
  }
}`;

const KERNEL_PY = `
from jupyter_client.manager import start_new_kernel

manager, client = start_new_kernel(startup_timeout=300)
reply = client.execute_interactive("", user_expressions={"answer": "6 * 7"}, timeout=300)
print("the kernel computed", reply["content"]["user_expressions"]["answer"]["data"]["text/plain"])
client.stop_channels()
manager.shutdown_kernel(now=True)`;

const POOL_PY = `
import math, multiprocessing

if __name__ == "__main__":
    with multiprocessing.get_context("spawn").Pool(2) as pool:
        print(pool.map(math.factorial, range(6)))`;

const POM = `<project><modelVersion>4.0.0</modelVersion>
<groupId>test</groupId><artifactId>small</artifactId><version>1</version></project>`;

const LEAK_C = `
#include <stdio.h>
#include <stdlib.h>
int square(int n) { return n * n; }
int main(int count, char **words) {
  int *cell = malloc(24);
  *cell = square(7);
  printf("%d\\n", *cell);
  if (count == 1) free(cell);
  cell = 0;
  return 0;
}`;

export const REAL_PROGRAMS: readonly RealProgram[] = [
  {
    name: "Java with TLS",
    needs: ["java"],
    files: { "Tls.java": TLS_JAVA },
    script: `keytool -genkeypair -keyalg EC -dname CN=test -keystore keys.p12 -storepass secret
      java Tls.java`,
    prints: "42 over TLSv1.3",
  },
  {
    name: "Maven",
    needs: ["java", "maven"],
    files: { "pom.xml": POM },
    script: "mvn --offline --batch-mode -Dmaven.repo.local=repository validate | grep BUILD",
    prints: "BUILD SUCCESS",
    isCostly: true,
  },
  {
    name: "R",
    needs: ["r"],
    script: `Rscript -e 'cat(round(coef(lm(dist ~ speed, cars)), 2), parallel::detectCores())'`,
    prints: "-17.58 3.93",
  },
  {
    name: "Node",
    needs: ["node"],
    script: `node -p 'os.networkInterfaces().lo[0].address + " " + os.cpus().length'
      node -p 'Intl.DateTimeFormat().resolvedOptions().timeZone'`,
    prints: "127.0.0.1",
  },
  {
    name: "Go's compiler",
    needs: ["go"],
    files: { "main.go": "package main\nfunc main() { println(1 << 10) }" },
    script: 'GOCACHE="$PWD/cache" go build -o program main.go; ./program 2>&1',
    prints: "1024",
    isCostly: true,
  },
  {
    name: "gcc with AddressSanitizer",
    needs: ["gcc"],
    files: { "leak.c": LEAK_C },
    script: "gcc -fsanitize=address leak.c; ./a.out; ./a.out leak 2>&1 | grep SUMMARY",
    prints: "49\nSUMMARY: AddressSanitizer: 24 byte(s) leaked",
  },
  {
    name: "gdb",
    needs: ["gcc", "gdb"],
    files: { "leak.c": LEAK_C },
    script: "gcc -g leak.c; gdb -batch -ex 'break square' -ex run -ex 'print n' a.out | tail -n 1",
    prints: "$1 = 7",
  },
  {
    name: "strace",
    needs: ["strace"],
    script:
      "strace -f -o calls -e trace=mkdir,mkdirat sh -c 'mkdir made; true'; grep -o made calls",
    prints: "made",
  },
  {
    name: "make",
    needs: ["make", "gcc"],
    files: { "leak.c": LEAK_C, Makefile: "report: leak\n\t./leak >report\n" },
    script: "make -s -j2; cat report",
    prints: "49",
  },
  {
    name: "git",
    needs: ["git"],
    files: { note: "text\n" },
    script: `git init -q first; cp note first; git -C first add note
      git -C first -c user.name=Ada -c user.email=ada@example.com commit -qm 'Add a note'
      git clone -q first second; git -C second log --format='%s %T'`,
    prints: "Add a note",
  },
  {
    name: "ffmpeg",
    needs: ["ffmpeg"],
    script: `ffmpeg -v error -f lavfi -i testsrc=d=1:s=64x64:r=5 -vf drawtext=text=nl -c:v ffv1 a.mkv
      ffmpeg -v error -i a.mkv -f md5 -`,
    prints: "MD5=",
  },
  {
    name: "PHP",
    needs: ["php"],
    script: `php -r 'echo ctype_digit("12") ? iconv("UTF-8", "UTF-7", "é") : "", "\\n";'`,
    prints: "+AOk-",
  },
  {
    name: "SQLite",
    needs: ["sqlite"],
    script: `sqlite3 data 'pragma journal_mode=wal; create table t as select 6 * 7; select * from t'`,
    prints: "wal\n42",
  },
  {
    name: "ip and lscpu",
    needs: ["ip"],
    script:
      "ip -4 -brief address show lo; lscpu --parse=cpu,core,socket; getconf _NPROCESSORS_CONF",
    prints: "127.0.0.1/8",
  },
  {
    name: "Python with multiprocessing",
    needs: ["python"],
    files: { "pool.py": POOL_PY },
    script: `python3 pool.py; python3 -c 'import platform; print(platform.freedesktop_os_release())'`,
    prints: "[1, 1, 2, 6, 24, 120]",
  },
  {
    name: "numpy",
    needs: ["numpy"],
    script: `"$VENV/bin/python" -c 'import numpy; print(numpy.linalg.solve([[2, 0], [0, 4]], [2, 8]))'`,
    prints: "[1. 2.]",
  },
  {
    name: "a Jupyter kernel",
    needs: ["jupyter"],
    files: { "kernel.py": KERNEL_PY },
    script: '"$VENV/bin/python" kernel.py',
    prints: "the kernel computed 42",
  },
];
