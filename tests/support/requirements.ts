import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

/** An outside program that tests run, and where `scripts/install-test-tools.ts` gets it. */
export type Tool = {
  readonly program: string;
  /**
   * `unpacked` is a Debian package that is not installed, because that would add a service.
   * `compiled` is a source package that only Debian unstable has.
   */
  readonly from: "debian" | "unpacked" | "compiled" | "python" | "conda";
  /** Python and conda packages are pinned to a version. */
  readonly packages: readonly string[];
};

/** A tool, driver or privilege that a test needs. `sandbox` is either process sandbox. */
export type Requirement = keyof typeof TOOLS | "unshare" | "landlock" | "sandbox" | "root";

/** The reason for each requirement that is not met. */
export type MissingRequirements = Readonly<Record<string, string>>;

export const TOOLS = {
  docker: debian("docker", "docker.io", "busybox-static"),
  rootlesskit: debian("rootlesskit", "rootlesskit", "uidmap"),
  podman: debian("podman", "podman", "runc", "uidmap", "catatonit"),
  registry: debian("docker-registry", "docker-registry"),
  bubblewrap: debian("bwrap", "bubblewrap"),
  pasta: debian("pasta", "passt"),
  perl: debian("perl", "perl-base"),
  curl: debian("curl", "curl"),
  faketime: debian("faketime", "faketime"),
  tmux: debian("tmux", "tmux"),
  strace: debian("strace", "strace"),
  chromium: debian("chromium", "chromium"),
  prometheus: debian("prometheus", "prometheus"),
  nginx: debian("nginx", "nginx-light"),
  lintian: debian("lintian", "lintian"),
  groff: debian("groff", "groff-base"),
  zsh: debian("zsh", "zsh"),
  fish: debian("fish", "fish"),
  jq: debian("jq", "jq"),
  make: debian("make", "make"),
  rsync: debian("rsync", "rsync"),
  parallel: debian("parallel", "parallel"),
  node: debian("node", "nodejs"),
  python: debian("python3", "python3"),
  java: debian("javac", "default-jdk-headless"),
  maven: debian("mvn", "maven"),
  r: debian("Rscript", "r-base-core"),
  go: debian("go", "golang-go"),
  gcc: debian("gcc", "gcc", "libc6-dev"),
  gdb: debian("gdb", "gdb"),
  git: debian("git", "git"),
  ffmpeg: debian("ffmpeg", "ffmpeg", "fonts-dejavu-core"),
  php: debian("php", "php-cli"),
  zdump: debian("zdump", "libc-bin", "tzdata"),
  zic: debian("zic", "libc-bin"),
  sqlite: debian("sqlite3", "sqlite3"),
  ip: debian("ip", "iproute2"),
  mkfs: debian("mkfs.ext4", "e2fsprogs"),
  btrfs: debian("btrfs", "btrfs-progs"),
  nft: debian("nft", "nftables"),
  ssh: debian("ssh", "openssh-client"),
  sshd: { program: "usr/sbin/sshd", from: "unpacked", packages: ["openssh-server", "libwrap0"] },
  crontab: { program: "usr/bin/crontab", from: "unpacked", packages: ["cron"] },
  cronie: { program: "crond", from: "compiled", packages: ["cronie"] },
  exim: {
    program: "usr/sbin/exim4",
    from: "unpacked",
    packages: [
      "exim4-daemon-light",
      "libgnutls-dane0",
      "libunbound8",
      "libevent-2.1-7",
      "libidn12",
      "libdb5.3",
      "libnsl2",
    ],
  },
  logrotate: {
    program: "usr/sbin/logrotate",
    from: "unpacked",
    packages: ["logrotate", "libpopt0"],
  },
  gpg: debian("gpg-agent", "gpg", "gpg-agent"),
  whenever: debian("whenever", "ruby-whenever"),
  "crontab-libraries": python(
    "django-admin",
    ...["python-crontab==3.4.0", "django-crontab==0.7.1", "django==6.1.4"],
  ),
  ansible: python("ansible", "ansible-core==2.22.1"),
  postfix: {
    program: "usr/lib/postfix/sbin/master",
    from: "unpacked",
    packages: ["postfix", "libdb5.3", "libicu72", "libnsl2", "libsasl2-2"],
  },
  postgres: {
    program: "usr/lib/postgresql/15/bin/postgres",
    from: "unpacked",
    packages: [
      ...["postgresql-15", "postgresql-client-15", "libpq5", "libicu72", "libldap-2.5-0"],
      ...["libgssapi-krb5-2", "libreadline8", "libsasl2-2", "libxml2"],
    ],
  },
  slurm: {
    program: "usr/sbin/slurmctld-wlm",
    from: "unpacked",
    packages: [
      ...["slurmctld", "slurmd", "slurmdbd", "slurm-client", "slurm-wlm-basic-plugins"],
      ...["slurm-wlm-mysql-plugin", "munge", "libmunge2", "libhwloc15", "libnuma1"],
      ...["mariadb-server-core", "libmariadb3", "libaio1", "liburing2"],
    ],
  },
  numpy: python("numpy-config", "numpy==2.6.0"),
  uv: python("uv", "uv==0.14.1"),
  jupyter: python("jupyter-kernel", "ipykernel==7.4.0"),
  "openapi-python-client": python("openapi-python-client", "openapi-python-client==0.29.1"),
  schemathesis: python("schemathesis", "schemathesis==4.32.5"),
  snakemake: python(
    "snakemake",
    "snakemake==9.27.2",
    "snakemake-executor-plugin-cluster-generic==1.0.9",
  ),
  "slurm-libraries": python(
    "dask",
    ...["submitit==1.5.4", "hydra-core==1.3.8", "hydra-submitit-launcher==1.2.0"],
    ...["dask-jobqueue==0.9.0", "dask==2027.1.0", "distributed==2027.1.0"],
  ),
  "snakemake-slurm": python("snakemake", "snakemake-executor-plugin-slurm==2.8.0"),
  parsl: python("process_worker_pool.py", "parsl==2026.12.14"),
  batchtools: debian("/usr/lib/R/site-library/batchtools/bin/linux-helper", "r-cran-batchtools"),
  actionlint: { program: "actionlint", from: "conda", packages: ["actionlint=1.7.12"] },
  seaweedfs: { program: "weed", from: "conda", packages: ["seaweedfs=4.18"] },
} as const satisfies Record<string, Tool>;

const cache = process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache");

/** Outside the repository, so that all checkouts share it and no tool scans it. */
export const TOOL_CACHE = join(cache, "nl", "test-tools");

export const ENVIRONMENTS = {
  python: join(TOOL_CACHE, "python"),
  conda: join(TOOL_CACHE, "conda"),
  unpacked: join(TOOL_CACHE, "unpacked"),
  compiled: join(TOOL_CACHE, "compiled"),
} as const;

const unstable = join(TOOL_CACHE, "unstable");

/** Debian unstable's daemon for `scripts/new-docker.ts`. It uses the machine's runc, init and CLI. */
export const NEW_DOCKER = {
  packages: ["docker.io", "containerd"],
  directory: unstable,
  daemon: join(unstable, "usr/sbin/dockerd"),
  path: [join(unstable, "usr/sbin"), join(unstable, "usr/bin")],
} as const;

let missingNames = process.env["NL_TEST_MISSING"]?.split(",");

/**
 * `scripts/test` lists the missing requirements in NL_TEST_MISSING (above the default tier, any is a failure).
 * Without that variable, the first call probes the machine.
 */
export function isMissing(...needed: readonly Requirement[]): boolean {
  missingNames ??= Object.keys(findMissing());
  return needed.some((one) =>
    one === "sandbox"
      ? isMissing("bubblewrap") && isMissing("unshare")
      : missingNames?.includes(one),
  );
}

/** For a test that needs no isolation: the process sandbox if it works on this machine. */
export const processDriver = (): "process" | "plain" =>
  isMissing("sandbox") ? "plain" : "process";

/** Probes the machine in a process of its own, because the probe loads every driver. */
export function findMissing(): MissingRequirements {
  const probe = Bun.spawnSync([process.execPath, join(import.meta.dir, "find-missing.ts")]);
  if (!probe.success) throw new Error(`cannot probe this machine: ${probe.stderr}`);
  return JSON.parse(probe.stdout.toString());
}

/** The program to run. The name of a missing one is returned as it is, so that running it fails. */
export const toolPath = (name: keyof typeof TOOLS): string =>
  findTool(TOOLS[name]) ?? TOOLS[name].program;

export function findTool({ program, from }: Tool): string | null {
  if (from === "debian") return Bun.which(program, { PATH: `${process.env["PATH"]}:/usr/sbin` });
  const pinned = join(ENVIRONMENTS[from], from === "unpacked" ? "" : "bin", program);
  if (existsSync(pinned)) return pinned;
  // Python tools need their plugins and libraries, which only the pinned environment is sure to have.
  return from === "conda" ? Bun.which(program) : null;
}

function debian(program: string, ...packages: readonly string[]): Tool {
  return { program, from: "debian", packages };
}

function python(program: string, ...packages: readonly string[]): Tool {
  return { program, from: "python", packages };
}
