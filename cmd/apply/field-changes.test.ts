import { expect, test } from "bun:test";
import { fieldChanges } from "./field-changes.ts";

const preview = (job: object): string => JSON.stringify(fieldChanges({}, { jobs: { a: job } }));

test.each<object>([
  { notify: ["https://s3cr3t.example.com/"] },
  { notify: [{ to: "https://example.com/s3cr3t", when: "any" }] },
  { notify: "https://example.com/${path}", parameters: [{ name: "path", default: "s3cr3t" }] },
  { notify: ["https://example.com/s3cr3t"], env: { NL_PARAM_path: "s3cr3t" } },
  { notify: ["https://example.com/s3cr3t"], run: "curl https://example.com/s3cr3t" },
  { env: { PGPASSWORD: "s3cr3t" } },
  { env: { DB_PASS: "s3cr3t" } },
  { env: { apiKey: "s3cr3t" } },
  { env: { DATABASE_URL: "postgres://app:s3cr3t@db/x" } },
  { env: { DB: "host=db password=s3cr3t" } },
  { env: { URL: "https://example.com/x?a=1&access_token=s3cr3t" } },
  { env: { URL: "https://hooks.slack.com/services/T0/B0/s3cr3t" } },
  { env: { GH: "ghp_s3cr3taaaaaaaaaaaa" } },
  { env: { X: "a8f3k2s3cr3t0q9z7w1e5" } },
  { env: { X: "wJalrXUtnFEMI/s3cr3t/bPxRfiCYEXAMPLEKEYab" } },
  ...["GITHUB_TOKENS", "ACCESS_KEYS", "CREDS", "SALT", "PASSCODE", "JWT", "DSN", "PW"].map(
    (name) => ({ env: { [name]: "s3cr3t" } }),
  ),
  { env: { NOTIFY_URL: "https://chat.example.com/in/s3cr3t" } },
  { env: { URL: "https://example.com/api/f?code=s3cr3t" } },
  { env: { DB: "root:s3cr3t@tcp(db:3306)/x" } },
  { run: "redis-cli -h db -a s3cr3t ping" },
  { run: "docker login -u me -p s3cr3t" },
  { run: "mongodump -u me -p s3cr3t" },
  { run: "sqlcmd -U sa -P s3cr3t" },
  { run: "sqlplus -s me/s3cr3t@db" },
  { run: `psql -c "ALTER USER me WITH PASSWORD 's3cr3t'"` },
  { run: "aws configure set aws_secret_access_key s3cr3t" },
  { run: "load --password \\\n  s3cr3t" },
  { run: 'curl -H "Authorization: ApiKey s3cr3t" example.com' },
  { run: 'os.environ["PASSWORD"] = "s3cr3t"' },
  { command: ["mysql", "-uroot", "-ps3cr3t"] },
  { command: ["sshpass", "-p", "s3cr3t", "ssh", "db"] },
  { run: 'curl -d "{\\"password\\":\\"a s3cr3t\\"}" example.com' },
  { run: "mysqldump -h db \\\n  -u me \\\n  -ps3cr3t sales" },
  { run: "redis-cli -h db \\\n  -a s3cr3t ping" },
  { run: "echo s3cr3t | docker login -u me --password-stdin" },
  { run: "printf '%s' 'a s3cr3t' | gh auth login --with-token" },
  { run: "docker login --password-stdin <<< s3cr3t" },
  { run: "lftp -u me,s3cr3t example.com" },
  { run: "load --password '$s3cr3t'" },
  { run: "mysql -p'$s3cr3t'" },
  { run: "PASSWORD=$2b$12$s3cr3t load" },
  { labels: { token: "s3cr3t" } },
  { run: 'curl -H "Authorization: Bearer s3cr3t" example.com' },
  { run: "curl -u me:s3cr3t example.com" },
  { run: "mysql -h db -ps3cr3t" },
  { run: "load --api-key s3cr3t" },
  { run: "export SECRET='a s3cr3t'" },
  { command: ["load", "--password", "s3cr3t"] },
  { stdin: '{"password": "s3cr3t"}' },
  { files: { "/k": "-----BEGIN RSA PRIVATE KEY-----\ns3cr3t\n-----END RSA PRIVATE KEY-----" } },
  { files: { "/k": { base64: "s3cr3t" } } },
])("masks %j", (job) => {
  expect(preview(job)).toContain("(hidden)");
  expect(preview(job)).not.toContain("s3cr3t");
});

test.each<object>([
  { notify: ["command"], secrets: ["db-password:PGPASSWORD"], concurrency: { key: "deploy" } },
  { env: { PATH: "/home/ann/.venv/bin:/usr/local/bin", MAX_TOKENS: "1000", AUTHOR: "ann" } },
  { run: 'load --password "$DB_PASSWORD" --from https://example.com/data/2026-12-01.csv' },
  { run: "mkdir -p out && docker run -p 80:80 web && redis-cli ping && ls -a out" },
  { command: ["docker", "run", "-p", "80:80", "web"], env: { COMPAT: "1", MAX_NEW_TOKENS: "9" } },
  { run: 'echo "$TOKEN" | docker login --password-stdin' },
  { run: 'curl -d "{\\"password\\":\\"$PASSWORD\\"}" example.com' },
  { run: "TOKEN=$(cat file) PASSWORD=$1 lftp -u me,$PASSWORD" },
  { upload: Bun.SHA256.hash("", "hex") },
])("does not mask %j", (job) => {
  expect(preview(job)).not.toContain("(hidden)");
});

test("lists a credential that changes, also within a longer text", () => {
  const job = (password: string) => ({ run: `cd\nlogin --password ${password}\nload` });

  expect(fieldChanges(job("a"), job("b")).flatMap(({ lines }) => lines)).toEqual([
    "  run, from line 2:",
    "-   login --password (hidden)",
    "+   login --password (hidden)",
  ]);
});

test("marks only the lines that differ, and says where each group starts", () => {
  const before = { run: "first\na\nb\nc\nd\nlast" };
  const after = { run: "First\nnew\na\nb\nd\nLast" };

  expect(fieldChanges(before, after).flatMap(({ lines }) => lines)).toEqual([
    ...["  run, from line 1:", "-   first", "+   First", "+   new"],
    ...["  run, from line 4:", "-   c"],
    ...["  run, from line 6:", "-   last", "+   Last"],
  ]);
});
