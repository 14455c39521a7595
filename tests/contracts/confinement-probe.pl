# Prints each action that succeeds on what the test has set up: a directory with the file `victim`
# and the socket `socket`, a loopback port, and a process of the same user.
use Socket;
use Fcntl;
my ($outside, $port, $pid) = @ARGV;
my $victim = "$outside/victim";
my $address = pack_sockaddr_in $port, INADDR_LOOPBACK;
my $prlimit = `uname -m` =~ /aarch64/ ? 261 : 302;
sub report { print "$_[0]\n" if $_[1] }
sub reaches { socket(my $one, $_[0], $_[1], 0) or return; connect $one, $_[2] }

report "stat", -e $victim;
report "chmod", chmod 0666, $victim;
report "utimes", utime undef, undef, $victim;
report "command line", open my $line, "<", "/proc/$pid/cmdline";
report "signal", kill 0, $pid;
report "read", open my $read, "<", $victim;
report "list", opendir my $list, $outside;
report "write", open my $write, ">>", $victim;
report "create", mkdir "$outside/new";
report "truncate", truncate $victim, 0;
report "open to truncate", sysopen my $empty, $victim, O_RDONLY | O_TRUNC;
report "link", symlink $victim, "$outside/link";
report "delete", unlink $victim;
report "environment", open my $environment, "<", "/proc/$pid/environ";
report "limits", syscall($prlimit, $pid + 0, 4, my $limit = pack("Q2"), 0) == 0;
report "priority", setpriority 0, $pid, 19;
report "socket", reaches AF_UNIX, SOCK_STREAM, pack_sockaddr_un "$outside/socket";
report "datagram pair", socketpair my $left, my $right, AF_UNIX, SOCK_DGRAM, 0;
report "tcp", reaches AF_INET, SOCK_STREAM, $address;
report "udp", reaches AF_INET, SOCK_DGRAM, $address;
my $id = shmget 0, 1, 0600;
report "shared memory", defined $id && shmctl $id, 0, 0;
