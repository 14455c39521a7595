/* Executes a job's command as Docker's init does. */

enum { EPERM = 1, E2BIG = 7, ENOMEM = 12, ETXTBSY = 26, ENAMETOOLONG = 36, ELOOP = 40, ELIBBAD = 80 };

static long execute(const char *path, char **command, char **variables) {
  long error = -CALL(EXECVE, (long)path, (long)command, (long)variables);
  if (error != ENOEXEC) return error;
  command[-1] = "/bin/sh", command[0] = (char *)path;
  return -CALL(EXECVE, (long)command[-1], (long)(command - 1), (long)variables);
}

static void print(const char *text) { CALL(WRITE, 2, (long)text, length(text)); }

static void print_error(long error) {
  switch (error) {
  case ENOENT: return print("No such file or directory");
  case E2BIG: return print("Argument list too long");
  case ENOEXEC: return print("Exec format error");
  case EAGAIN: return print("Resource temporarily unavailable");
  case ENOMEM: return print("Cannot allocate memory");
  case EACCES: return print("Permission denied");
  case ENOTDIR: return print("Not a directory");
  case ETXTBSY: return print("Text file busy");
  case ENAMETOOLONG: return print("File name too long");
  case ELOOP: return print("Too many levels of symbolic links");
  case ELIBBAD: return print("Accessing a corrupted shared library");
  case EPERM: return print("Operation not permitted");
  default: print("Error "), print(number_text(error));
  }
}

/* The message and exit code are those of Docker's init, which users and hints know. */
[[noreturn]] static void fail(const char *name, long error) {
  print("[FATAL tini ("), print(number_text(CALL(GETPID, 0))), print(")] exec "), print(name);
  print(" failed: "), print_error(error), print("\n");
  exit_with(error == ENOENT ? 127 : error == EACCES ? 126 : 1);
}

/* It may overwrite the word before `command`. */
[[noreturn]] static void become_command(char **command, char **variables) {
  long no_signals = 0;
  const char *name = *command;
  CALL(SETPGID, 0, 0);
  CALL(RT_SIGPROCMASK, SIG_SETMASK, (long)&no_signals, 0, sizeof no_signals);
  fail(name, search(command, variables, execute));
}

/* With this variable, whatever its value, Docker's init signals the command's process group. */
static bool is_group_variable(const char *variable) {
  const char *rest = after(variable, "TINI_KILL_PROCESS_GROUP");
  return rest && (!*rest || *rest == '=');
}

static bool has_group_variable(char **variables) {
  while (*variables && !is_group_variable(*variables)) variables++;
  return *variables != nullptr;
}

/* A command that has just started has no group yet. */
static void signal_command(long pid, long number, bool to_group) {
  if (!to_group || CALL(KILL, -pid, number) < 0) CALL(KILL, pid, number);
}

/* The options of a call of Docker's init. `-s`, `-v` and `-w` only concern reaping and its log. */
static struct { bool is_success[256], has_codes, is_group; } init_options;

[[noreturn]] static void reject_options() {
  print("usage: docker-init [-gsvw] [-e EXIT_CODE] [-p SIGNAL] -- COMMAND...\n");
  exit_with(1);
}

static void set_parent_death_signal(const char *name) {
  enum { SET_PDEATHSIG = 1, SIGNALS = 31 };
  static const char names[SIGNALS][7] = {
    "HUP", "INT", "QUIT", "ILL", "TRAP", "ABRT", "BUS", "FPE", "KILL", "USR1", "SEGV", "USR2",
    "PIPE", "ALRM", "TERM", "STKFLT", "CHLD", "CONT", "STOP", "TSTP", "TTIN", "TTOU", "URG",
    "XCPU", "XFSZ", "VTALRM", "PROF", "WINCH", "IO", "PWR", "SYS"};
  name = after(name, "SIG");
  for (int n = 0; name && n < SIGNALS; n++) {
    const char *rest = after(name, names[n]);
    if (rest && !*rest && CALL(PRCTL, SET_PDEATHSIG, n + 1) == 0) return;
  }
  reject_options();
}

/* Reads one word of options, and the value of its last one. Returns the next word. */
static char **read_options(char **words) {
  const char *at = *words++ + 1;
  for (; *at == 'g' || *at == 's' || *at == 'v' || *at == 'w' || *at == '-'; at++)
    init_options.is_group |= *at == 'g';
  if (!*at) return words;
  const char *value = at[1] ? at + 1 : *words++;
  unsigned long code = value ? parse_number(value) : 0;
  if (value && *at == 'p') set_parent_death_signal(value);
  else if (value && *at == 'e' && code < 256) init_options.has_codes = init_options.is_success[code] = true;
  else reject_options();
  return words;
}

/* An entrypoint may be `/sbin/docker-init -- COMMAND`. Process 1 does its work, except `-e` and `-g`. */
[[noreturn]] static void run_as_docker_init(char **arguments, char **variables) {
  for (arguments++; *arguments && **arguments == '-';) arguments = read_options(arguments);
  if (!*arguments) reject_options();
  if (!init_options.has_codes && !init_options.is_group) become_command(arguments, variables);
  long signals = open_signals(), pid = signals < 0 ? signals : CALL(CLONE, SIGCHLD);
  if (pid < 0) fail(*arguments, -pid);
  if (pid == 0) become_command(arguments, variables);
  int status = 1 << 8;
  bool to_group = init_options.is_group || has_group_variable(variables);
  while (CALL(WAIT4, pid, (long)&status, WNOHANG) == 0) {
    struct signal signal;
    await_events(&(struct poll){signals, POLLIN, 0}, 1, false);
    while (CALL(READ, signals, (long)&signal, sizeof signal) > 0)
      if (signal.number != SIGCHLD) signal_command(pid, signal.number, to_group);
  }
  exit_with(init_options.is_success[exit_code_of(status)] ? 0 : exit_code_of(status));
}
