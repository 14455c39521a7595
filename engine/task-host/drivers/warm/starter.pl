# Runs the elements of one array (ADR-0034) or of one backlog (ADR-0130), one at a time.
# `starter-protocol.ts` describes its input and output. In a sandbox it is process 1 and keeps the
# capabilities to mount and to switch user, so it must not load any module: a job can mount files
# into the search path.
BEGIN { @INC = () }

my %setting = @ARGV;
my $is_isolated = exists $setting{filter};
my $filter = pack "H*", delete $setting{filter};
# A system call would get the address of a string.
$_ += 0 for values %setting;
my ($uid, $gid) = @setting{qw(uid gid)};
$0 = "nl-starter";

sub HEADER () { "V5" }
sub STARTED () { 0 }
sub EXITED () { 3 }
sub BACKGROUND () { 4 }
sub MOUNTED () { 5 }
sub CHUNK_BYTES () { 65536 }

sub ENOENT () { 2 }
sub ENOEXEC () { 8 }
sub EACCES () { 13 }
sub SIGKILL () { 9 }
sub SIGCHLD () { 17 }
sub SIG_BLOCK () { 0 }
sub SIG_UNBLOCK () { 1 }
sub F_SETFL () { 4 }
sub FIONREAD () { 0x541b }
sub FS_IOC_GETFLAGS () { 0x80086601 }
sub O_NONBLOCK () { 04000 }
sub O_CLOEXEC () { 02000000 }
sub O_PATH () { 010000000 }
sub AT_FDCWD () { -100 }
sub RULE_PATH_BENEATH () { 1 }
sub WNOHANG () { 1 }
sub WAIT_ALL () { 0x40000000 }
sub CLONE_VFORK () { 0x4000 }
sub CLONE_NEWNS () { 0x20000 }
sub CLONE_NEWIPC () { 0x8000000 }
sub MS_NOSUID_NODEV () { 6 }
sub MS_BIND () { 0x1000 }
sub MS_REMOUNT_RDONLY_NOEXEC () { 0x29 }
sub MNT_DETACH () { 2 }
sub PR_SET_PDEATHSIG () { 1 }
sub PR_SET_DUMPABLE () { 4 }
sub PR_SET_SECCOMP () { 22 }
sub PR_CAPBSET_READ () { 23 }
sub PR_CAPBSET_DROP () { 24 }
sub PR_SET_CHILD_SUBREAPER () { 36 }
sub PR_SET_NO_NEW_PRIVS () { 38 }
sub SECCOMP_MODE_FILTER () { 2 }
sub CAPABILITY_VERSION () { 0x20080522 }

my $clone_flags = SIGCHLD | CLONE_VFORK | ($is_isolated ? CLONE_NEWIPC : 0);
my $child_signal = pack "Q", 1 << (SIGCHLD - 1);
my $no_capabilities = pack "L6";
my $capability_header = pack "L2", CAPABILITY_VERSION, 0;
my $filter_program = pack "S x6 P", length($filter) / 8, $filter;
my %scratch_bytes = ("/tmp" => $setting{tmp}, "/dev/shm" => $setting{shm});
# For an ordinary user, the elements own these and can change their modes.
my @terminal_paths = ("/dev/pts", "/dev/pts/ptmx");
my ($signals, $host, %scratch, %fresh, $terminal_modes, $traffic, $no_traffic, $session_priority);
# The Landlock rules that every element has.
my @rules;

# The running element: its process, its wait status, and what its processes have used.
my ($main, $status, $cpu_micros, $peak_kibibytes);

set_up();
1 while run();

sub call {
  my ($name, @arguments) = @_;
  my $result = syscall $setting{$name}, @arguments;
  die "$name: $!\n" if $result == -1;
  return $result;
}

sub set_up {
  # Perl ignores this signal, which the elements would inherit.
  $SIG{FPE} = "DEFAULT";
  call "prctl", PR_SET_PDEATHSIG, SIGKILL;
  call "prctl", PR_SET_DUMPABLE, 0;
  call "prctl", PR_SET_CHILD_SUBREAPER, 1;
  call "rt_sigprocmask", SIG_BLOCK, $child_signal, 0, 8;
  open $signals, "<&=", call("signalfd4", -1, $child_signal, 8, O_CLOEXEC) or die "signalfd: $!\n";
  open $host, ">&", STDOUT and fcntl $host, F_SETFL, O_NONBLOCK or die "output: $!\n";
  chdir "/" or die "/: $!\n";
  for my $path (grep { index($_, "/") == 0 } keys %setting) {
    push @rules, map { pack "Q l", $setting{$path}, $_ } open_path($path);
  }
  return unless $is_isolated;
  $$ == 1 or die "not in a process namespace\n";
  # For an ordinary user, bubblewrap's mounts belong to an outer user namespace.
  call "unshare", CLONE_NEWNS;
  mount_scratch($_) for keys %scratch_bytes;
  $terminal_modes = terminal_modes();
  $session_priority = session_priority();
  # An ordinary user's elements could change the settings of the namespaces, such as pid_max.
  unless ($uid) {
    call "mount", "/proc/sys", "/proc/sys", 0, MS_BIND, 0;
    call "mount", 0, "/proc/sys", 0, MS_BIND | MS_REMOUNT_RDONLY_NOEXEC | MS_NOSUID_NODEV, 0;
  }
  for (my $one = 0; syscall($setting{prctl}, PR_CAPBSET_READ, $one) != -1; $one++) {
    call "prctl", PR_CAPBSET_DROP, $one;
  }
  call "prctl", PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0;
  return unless $setting{loopback};
  open $traffic, "<", "/proc/net/dev" or die "/proc/net/dev: $!\n";
  $no_traffic = traffic();
}

# A request with its length, or an empty string at the end of the input.
sub read_request {
  my $request = "";
  while (length($request) < 4 || length($request) < 4 + unpack "V", $request) {
    sysread STDIN, $request, CHUNK_BYTES, length $request or return "";
  }
  return $request;
}

sub header { pack HEADER, @_ }

sub run {
  pipe my $stdout, my $to_stdout and pipe my $stderr, my $to_stderr or die "pipe: $!\n";
  # The element may reopen them as /dev/stdout and /dev/stderr.
  !$uid or chown($uid, $gid, $to_stdout, $to_stderr) == 2 or die "chown: $!\n";
  # Each element gets its own, because flags and locks stay with an open file.
  open my $empty, "<", "/dev/null" or die "/dev/null: $!\n";
  my $request = read_request();
  # A release that came after its element has no content. The host is discarding the sandbox.
  return 0 if length $request <= 4;
  return 0 if $setting{work} && !mount_work();
  ($status, $cpu_micros, $peak_kibibytes) = (undef, 0, 0);
  $main = spawn($request, map { fileno $_ } $empty, $to_stdout, $to_stderr);
  close $_ for $empty, $to_stdout, $to_stderr;
  my %pipes = (1 => $stdout, 2 => $stderr);
  my $unsent = relay(\%pipes);
  my ($is_tmp_full, $is_shm_full) = map { $is_isolated && $status && is_full($_) } qw(/tmp /dev/shm);
  my $is_reusable = $is_isolated ? clean_up() : !reap(WNOHANG);
  for my $stream (sort keys %pipes) {
    ioctl $pipes{$stream}, FIONREAD, my $size = pack "L";
    $unsent .= chunk(\%pipes, $stream, unpack "L", $size) if unpack "L", $size;
  }
  my $cpu_millis = int(($cpu_micros + 999) / 1000);
  my $flags = ($is_reusable ? 1 : 0) | ($is_tmp_full ? 2 : 0) | ($is_shm_full ? 4 : 0);
  $unsent .= header(EXITED, $status, $flags, $cpu_millis, $peak_kibibytes);
  while (send_some($unsent)) {
    vec(my $writable = "", fileno $host, 1) = 1;
    select undef, $writable, undef, undef;
  }
  return 1;
}

# Gives the element its own /work (`work-handover.ts`), and waits until the host releases it.
sub mount_work {
  call "mount", "/work/element", "/work", 0, MS_BIND, 0;
  return syswrite($host, header(MOUNTED)) && read_request();
}

# Returns the element's process. Each page that the child touches costs a page fault, so its
# arguments are prepared here, and it makes plain system calls. The starter waits meanwhile.
sub spawn {
  my ($request, $stdin, $stdout, $stderr) = @_;
  my @words = split /\0/, substr($request, 4), -1;
  my $own_count = $setting{handled} ? shift @words : 0;
  my $ruleset = $setting{handled} ? create_ruleset(splice @words, 0, $own_count) : -1;
  my ($directory, $count) = splice @words, 0, 2;
  my @pairs = splice @words, 0, $count;
  my @variables = map { "$pairs[2 * $_]=$pairs[2 * $_ + 1]" } 0 .. $count / 2 - 1;
  my @programs = program_paths($words[0], \@variables);
  my ($argv, $envp) = (pack("p*", @words, undef), pack("p*", @variables, undef));
  my $host_fd = fileno $host;
  my $pid = syscall $setting{clone}, $clone_flags, 0, 0, 0, 0;
  die "fork: $!\n" if $pid == -1;
  call "close", $ruleset if $pid && $ruleset >= 0;
  return $pid if $pid;
  isolate() if $is_isolated;
  $ruleset < 0 or syscall($setting{landlock_restrict_self}, $ruleset, 0) == 0 or die "Landlock: $!\n";
  syscall($setting{chdir}, $directory) == 0 or die "$directory: $!\n";
  # In a new sandbox, a job leads no session, so it can create one or a process group.
  syscall($setting{prctl}, PR_SET_PDEATHSIG, SIGKILL) == 0
    and ($pid = syscall($setting{backlog} ? $setting{getpid} : $setting{setsid})) > 0
    and syscall($setting{rt_sigprocmask}, SIG_UNBLOCK, $child_signal, 0, 8) == 0
    and syscall($setting{dup3}, $stdin, 0, 0) == 0
    and syscall($setting{dup3}, $stdout, 1, 0) == 1
    and syscall($setting{dup3}, $stderr, 2, 0) == 2
    or die "cannot set up the process: $!\n";
  # The child itself reports the start, so an element that was not reported has not run.
  my $started = pack HEADER, STARTED, $pid;
  syscall($setting{write}, $host_fd, $started, length $started) > 0 or exit 1;
  for my $program (@programs) {
    syscall $setting{execve}, $program, $argv, $envp;
    last if $! == ENOEXEC;
  }
  # A shell runs a script without an interpreter line, or reports why the command cannot run.
  # execvp(3) would also run a binary for another architecture as a script.
  %ENV = @pairs;
  exec "/bin/sh", "-c", 'exec "$@"', "nl", @words;
  exit 126;
}

# As in the launcher, a path that is out of reach gets no rule.
sub open_path {
  my $fd = syscall $setting{openat}, AT_FDCWD, "$_[0]", O_PATH | O_CLOEXEC;
  return $fd if $fd >= 0;
  $! == ENOENT or $! == EACCES or die "$_[0]: $!\n";
  return;
}

# The launcher has already set the filter, which the elements inherit.
sub create_ruleset {
  my $attributes = pack "Q3", $setting{handled}, 0, $setting{scopes};
  my $ruleset = call "landlock_create_ruleset", $attributes, length $attributes, 0;
  my @fds = map { open_path($_) } @_;
  my $add_rule = $setting{landlock_add_rule};
  syscall($add_rule, $ruleset, RULE_PATH_BENEATH, $_, 0) == 0 or die "Landlock: $!\n"
    for @rules, map { pack "Q l", $setting{own}, $_ } @fds;
  call "close", $_ for @fds;
  return $ruleset;
}

# In the order of execvp(3).
sub program_paths {
  my ($name, $variables) = @_;
  return $name if index($name, "/") >= 0;
  my ($path) = grep { index($_, "PATH=") == 0 } @$variables or return;
  return map { length $_ ? "$_/$name" : $name } split /:/, substr($path, 5), -1;
}

# Leaves the child with the identity, capabilities and filter of a task in a new sandbox.
sub isolate {
  if ($uid) {
    syscall($setting{setgroups}, 0, 0) == 0
      and syscall($setting{setresgid}, $gid, $gid, $gid) == 0
      and syscall($setting{setresuid}, $uid, $uid, $uid) == 0
      and syscall($setting{getegid}) == $gid
      and syscall($setting{geteuid}) == $uid
      or die "did not become $uid:$gid: $!\n";
  }
  syscall($setting{capset}, $capability_header, $no_capabilities) == 0 or die "capset: $!\n";
  syscall($setting{prctl}, PR_SET_SECCOMP, SECCOMP_MODE_FILTER, $filter_program) == 0
    or die "seccomp: $!\n";
}

# Copies output until the main process exits or, if it leaves others running, until the host
# releases the element. Returns what the host has not accepted yet.
# While the host accepts nothing, the pipes are not read, which blocks the element.
sub relay {
  my ($pipes) = @_;
  my ($unsent, $has_children, $is_released, $reported) = ("", 1, 0, -1);
  until (defined $status && ($is_released || !$has_children && $reported < 0)) {
    my $holds_output = %$pipes ? 1 : 0;
    $unsent .= header(BACKGROUND, $reported = $holds_output)
      if defined $status && $holds_output != $reported;
    my ($readable, $writable) = ("", "");
    vec($readable, $_, 1) = 1 for fileno STDIN, fileno $signals;
    if (send_some($unsent)) { vec($writable, fileno $host, 1) = 1 }
    else { vec($readable, fileno $_, 1) = 1 for values %$pipes }
    next if select($readable, $writable, undef, undef) < 1;
    # During an element, the input is either its release or ends, because the host has died.
    $is_released = read_request() || exit 1 if vec $readable, fileno STDIN, 1;
    for my $stream (sort keys %$pipes) {
      $unsent .= chunk($pipes, $stream, CHUNK_BYTES) if vec $readable, fileno $pipes->{$stream}, 1;
    }
    next unless vec $readable, fileno $signals, 1;
    sysread $signals, my $ignored, 128;
    $has_children = reap(WNOHANG);
  }
  return $unsent;
}

sub chunk {
  my ($pipes, $stream, $size) = @_;
  my $length = sysread $pipes->{$stream}, my $bytes, $size;
  delete $pipes->{$stream} unless $length;
  return $length ? header($stream, $length) . $bytes : "";
}

# Removes what the host accepts from its argument, and returns the number of bytes left.
sub send_some {
  substr $_[0], 0, syswrite($host, $_[0]) // 0, "" if length $_[0];
  return length $_[0];
}

# Collects the processes that have exited, including orphans. Returns whether any are left.
sub reap {
  my ($flags) = @_;
  my ($code, $usage) = (pack("L"), pack("q18"));
  while (my $pid = syscall $setting{wait4}, -1, $code, $flags | WAIT_ALL, $usage) {
    return 0 if $pid == -1;
    my ($user, $user_micros, $system, $system_micros, $peak) = unpack "q5", $usage;
    $cpu_micros += ($user + $system) * 1e6 + $user_micros + $system_micros;
    $peak_kibibytes = $peak if $peak > $peak_kibibytes;
    $status //= unpack "L", $code if $pid == $main;
  }
  return 1;
}

# Removes every trace of the element. Returns false if the sandbox cannot be used again.
sub clean_up {
  # A fork that races with this signal fails, so no process survives it.
  kill SIGKILL, -1 and reap(0) if reap(WNOHANG);
  return 0 if reap(WNOHANG);
  # Closed connections keep their ports for a minute.
  return 0 if $traffic && traffic() ne $no_traffic;
  return 0 if terminal_modes() ne $terminal_modes;
  return 0 if $setting{backlog} && session_priority() ne $session_priority;
  return 0 if $setting{work} && !eval { call "umount2", "/work", MNT_DETACH; 1 };
  for my $path (grep { state_of($_) ne $fresh{$_} } keys %scratch_bytes) {
    eval { call "umount2", $path, MNT_DETACH; mount_scratch($path) } or return 0;
  }
  utime undef, undef, values %scratch, @terminal_paths;
  return 1;
}

sub terminal_modes { join " ", map { (stat)[2] } @terminal_paths }

sub session_priority {
  open my $file, "<", "/proc/self/autogroup" or return "";
  return scalar readline $file;
}

sub is_full {
  my ($path, $counts) = ($_[0], pack "q15");
  return syscall($setting{statfs}, $path, $counts) == 0 && (unpack "q4", $counts)[3] == 0;
}

sub traffic {
  sysseek $traffic, 0, 0;
  sysread $traffic, my $counters, CHUNK_BYTES;
  return $counters;
}

sub mount_scratch {
  my ($path) = @_;
  call "mount", "tmpfs", $path, "tmpfs", MS_NOSUID_NODEV, "mode=1777,size=$scratch_bytes{$path}";
  open $scratch{$path}, "<", $path or die "$path: $!\n";
  return $fresh{$path} = state_of($path);
}

# Unmounting waits for all cores, so an empty and unchanged directory is kept. On tmpfs the size of
# a directory counts its entries.
sub state_of {
  my ($path) = @_;
  my ($mode, $links, $uid, $gid, $size) = (stat $scratch{$path})[2 .. 5, 7];
  my $attribute_bytes = syscall $setting{flistxattr}, fileno $scratch{$path}, 0, 0;
  ioctl $scratch{$path}, FS_IOC_GETFLAGS, my $flags = pack "q";
  return join " ", $mode, $links, $uid, $gid, $size, $attribute_bytes, unpack "l", $flags;
}
