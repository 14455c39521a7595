# What every compared script can call. SIDE is slurm or nl.

if [ "$SIDE" = nl ]; then
  nl_id() { printf sb%010d "$1"; }
  finish() { for one; do nl wait "$(nl_id "$one")" >/dev/null 2>&1; done; }
  # From the job's spec, which the node enforces, so that sacct cannot hide a difference.
  granted() {
    nl inspect "$(nl_id "$1")" -o json | tr -d ' \n' >.spec
    memory=$(($(grep -Po '"memoryBytes":\K\d+' .spec | head -1) >> 20))M
    grep -q '"givenLimits":\[[^]]*memoryBytes' .spec || memory=unlimited
    echo "$(($(grep -Po '"cpuMillis":\K\d+' .spec | head -1) / 1000)) CPUs, $memory"
  }
else
  # The record of a short job is written in parts, and has a provisional name until it is whole.
  # Its final state can arrive before the part with its exit code and end time.
  is_recorded() {
    sacct -nXP -j "$1" -o State,JobName,End >.records && [ -s .records ] &&
      ! grep -qE 'PENDING|RUNNING|allocation|Unknown$' .records &&
      [ "$(squeue -h -t all -j "$1" -o %t | grep -vc CG)" = "$(wc -l <.records)" ]
  }
  finish() { for one; do until is_recorded "$one"; do sleep 1; done; done; }
  granted() {
    IFS='|' read -r cpus memory < <(sacct -nXP -j "$1" -o AllocCPUS,ReqMem)
    case $memory in 64G) memory=unlimited ;; *G) memory=$((${memory%G} * 1024))M ;; esac
    echo "$cpus CPUs, $memory"
  }
fi

# Writes job.sh, with an #SBATCH line for each argument and standard input as its commands.
script() {
  { echo '#!/bin/bash'; for line; do echo "#SBATCH $line"; done; cat; } >job.sh
}

submit() { id=$(sbatch --parsable "$@" 2>>.warnings); }

outcome() { sacct -nXP -j "$1" -o JobID,State,ExitCode | sort; }

# Prints files with their lines sorted, because tasks run in any order. Each side words the
# messages of srun in its own way.
show() {
  for file; do
    echo "[$file]"
    grep -vE '^(srun: |slurmstepd|error: |hint: |code: )' "$file" | sort
  done
}

# Runs a job to its end, and prints its outcome, its resources and its default output files.
job() {
  submit "$@" || { echo rejected; return; }
  finish "$id"
  outcome "$id"
  granted "$id"
  for file in slurm-"$id"*.out; do [ ! -e "$file" ] || show "$file"; done
}

await_state() { until [ "$(squeue -h -t all -j "$1" -o %t)" = "$2" ]; do sleep 0.2; done; }

# A program that prints Slurm's variables on one line, except those of the script "all variables".
cat >vars <<'END'
#!/bin/sh
env | grep ^SLURM | grep -vE "^SLURM_($(echo CPUS_PER_TASK \
  CLUSTER_NAME CONF DISTRIBUTION JOB_ACCOUNT JOB_QOS NODE_ALIASES PRIO_PROCESS TASK_PID UMASK \
  WORKING_CLUSTER '(JOB_|STEP_)?NODELIST' '.*_PACK_GROUP_0' 'LAUNCH_.*' 'SRUN_.*' 'TOPOLOGY_.*' \
  STEP_LAUNCHER_PORT | tr ' ' '|'))=" | sed 's/^SLURM_//' | sort | xargs
END
chmod +x vars
