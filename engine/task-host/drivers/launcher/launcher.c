/*
 * Executes the list of system calls that `plan.ts` writes to a file (ADR-0077). It holds no policy
 * and uses no library. After a change, run `scripts/bun scripts/build-launcher.ts`.
 */

#include "runtime.h"

enum { SEEK_CUR = 1, SEEK_END = 2, PROT_READ_WRITE = 3, MAP_PRIVATE_FIXED = 0x12 };
enum { STATUS_FD = 3, PLAN_FD = 4, PLAN_ADDRESS = 0x20000000 };
/* The steps that are not system calls. A starter executes those between the last two for each element. */
enum { WAIT = -1, REPORT = -2, STARTER = -3, END = -4 };

struct step {
  long number;
  long arguments[6];
  long indirect; /* Bit n: argument n is the address of an int, which is passed instead. */
  long expected; /* The only result that is a success, or -1 for every result but an error. */
  long handled;  /* Bit n: the result -n is no failure, and skips steps. Bit 63: lower results. */
  long skipped;  /* How many. */
  long result;
};
static_assert(sizeof(struct step) == 96, "as `plan.ts` writes a step");

static void execute_steps(struct step *step);
#include "../warm/sandbox-starter.h"

/* Writes a number and one character to the task host. */
static long report_number(unsigned long number, char last) {
  char text[24], *end = text + sizeof text, *start = end;
  *--start = last;
  do *--start = '0' + number % 10;
  while (number /= 10);
  return CALL(WRITE, STATUS_FD, (long)start, end - start);
}

/* Collects children until this one has exited. Returns its exit code as a shell does. */
static long wait_for(long child) {
  for (;;) {
    int status = 0;
    long pid = CALL(WAIT4, -1, (long)&status);
    if (pid < 0) return pid;
    if (pid == child) return exit_code_of(status);
  }
}

static long execute(struct step *step) {
  long arguments[6];
  for (int n = 0; n < 6; n++) {
    long argument = step->arguments[n];
    arguments[n] = step->indirect >> n & 1 ? *(int *)argument : argument;
  }
  if (step->number == WAIT) return wait_for(arguments[0]);
  if (step->number == REPORT) return report_number(arguments[0], '\n');
  if (step->number == STARTER) run_starter((void *)arguments[0], arguments[1], arguments[2], step + 1);
  return call(step->number, arguments);
}

/* Reports a step that fails, and exits. */
static void execute_steps(struct step *step) {
  for (; step->number != END; step++) {
    long result = step->result = execute(step);
    if (result <= 0 && step->handled >> (result < -63 ? 63 : -result) & 1) {
      step += step->skipped;
    } else if (result < 0 || (step->expected >= 0 && result != step->expected)) {
      report_number(step - (struct step *)PLAN_ADDRESS, ' ');
      report_number(result < 0 ? -result : 0, '\n');
      exit_with(1);
    }
  }
}

[[gnu::used]] static void start(long *) {
  /* The file's position is the first step, so a plan can continue after another program. */
  long index = CALL(LSEEK, PLAN_FD, 0, SEEK_CUR);
  long size = CALL(LSEEK, PLAN_FD, 0, SEEK_END);
  long address = CALL(MMAP, PLAN_ADDRESS, size, PROT_READ_WRITE, MAP_PRIVATE_FIXED, PLAN_FD);
  if (address == PLAN_ADDRESS) execute_steps((struct step *)address + index);
  exit_with(126);
}
