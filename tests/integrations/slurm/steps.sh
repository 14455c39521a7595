## srun in a job of one task
job --wrap 'srun ./vars'
## srun starts every task
job -n3 --wrap 'srun ./vars'
## srun with --ntasks-per-node of the job
job --ntasks-per-node=2 --wrap 'srun ./vars'
## srun with fewer tasks, in each spelling
job -n4 --wrap 'srun -n1 echo a; srun -n 2 echo b; srun --ntasks=3 echo c; srun --ntasks 1 -N1 echo d'
## srun --ntasks-per-node
job -c4 --wrap 'srun --ntasks-per-node=2 ./vars'
## srun -c divides the job's CPUs
job -c4 --wrap 'srun -c2 sh -c "./vars; echo \$SLURM_CPUS_PER_TASK"'
## srun passes on the job's threads
job -n2 -c2 --wrap 'srun --cpus-per-task=$SLURM_CPUS_PER_TASK ./vars'
## srun has a task for each CPU at most
job -n2 -c2 --wrap 'srun -n4 echo fits; srun -n5 echo no || echo failed'
## srun --overcommit
job --wrap 'srun -n2 -O echo a; srun -n3 --overcommit echo b'
## srun with two nodes in a job of one
job -n2 --wrap 'srun -N2 echo no || echo failed'
## steps are numbered
job -n2 --wrap 'for i in a b c; do srun -n1 sh -c "echo $i \$SLURM_STEP_ID"; done'
## steps in the background
script --ntasks=2 <<'END'
for part in a b c; do srun --ntasks=1 --exclusive touch "made.$part" & done
wait
END
job job.sh; ls made.*
## steps in the background share the job's CPUs
script '-n 2' <<'END'
mkdir running
step='touch running/$0; sleep 1; [ $(ls running | wc -l) -le 2 ] && echo within; rm running/$0'
for part in 1 2 3 4; do srun -N1 -n1 -c1 --exact sh -c "$step" $part & done
wait
END
job job.sh
## exclusive steps run at the same time
script '-n 2' --mem=400 <<'END'
meet='touch $0; until [ -e $1 ]; do sleep 0.1; done; echo $0 has $SLURM_CPUS_ON_NODE'
srun -n1 --exclusive --mem=100 sh -c "$meet" a b &
srun -n1 --exclusive --mem 100M sh -c "$meet" b a &
wait
END
job job.sh
## --overlap does not wait for CPUs
script '-n 2' <<'END'
srun -n2 sh -c 'touch started; until [ -e seen ]; do sleep 0.1; done' &
until [ -e started ] || ! kill -0 $!; do sleep 0.1; done
srun -n1 --overlap touch seen; wait; echo done
END
job job.sh
## srun under xargs
job -n2 --wrap 'seq 4 | xargs -P2 -I{} srun --exclusive -N1 -n1 --mem-per-cpu=50 echo item {}'
## --label
job -n2 --wrap 'srun --label sh -c "echo out; echo err >&2"; srun -l -n1 printf unended'
## labels are aligned
job -n11 --wrap 'srun -l printenv SLURM_PROCID'
## -v, -Q and -u
job -n2 --wrap 'srun -v echo a; srun --verbose -n1 echo b; srun -vv -n1 echo c; srun -Qu echo d'
## a file for each task and step
job -n2 --wrap 'srun true; srun -l -o out-%t-%s-%J -e err-%2t sh -c "echo a; echo b >&2"'
show out-* err-*
## one file for all tasks
echo old | tee new >kept
job -n2 --wrap 'srun --output=new echo a; srun --output kept --open-mode=append echo a'
show new kept
## every task gets the input
job -n2 --wrap 'seq 2 | srun cat'
## the lines of tasks are not mixed
job -n3 --wrap 'srun seq 100000 140000 | sort | uniq -c | awk "{ print \$1 }" | uniq -c'
## srun exits with the highest code
job -n3 --wrap 'srun sh -c "exit \$SLURM_PROCID"'
## a task that is killed
job -n2 --wrap 'srun sh -c "[ \$SLURM_PROCID = 0 ] || kill -9 \$\$"; echo $?'
## --kill-on-bad-exit
script '-n 2' <<'END'
task='[ $SLURM_PROCID = 0 ] || exit 4; exec sleep 600'
srun -K sh -c "$task" 2>/dev/null || echo a
srun -K1 sh -c "$task" 2>/dev/null || echo b
srun --kill-on-bad-exit=0 sh -c '[ $SLURM_PROCID = 0 ] || exit 4; sleep 1; echo c' || echo d
END
job job.sh
## the script's exit code decides, not that of a step
job -n2 --wrap 'srun false; srun --bogus true 2>/dev/null; echo after'
## srun repeats the job's request
script '-n 2' --time=5 '-A root' <<'END'
srun --time=5 -p nl --account=root --jobid=$SLURM_JOB_ID -w $SLURM_JOB_NODELIST echo a
srun -t 00:05:00 --hint=nomultithread --distribution=block:block --wait=0 --gres=none echo b
END
job job.sh
## srun --wait
job -n2 --wrap 'srun --wait=1 sh -c "echo task; [ \$SLURM_PROCID = 0 ] || exec sleep 600"; echo ended'
## srun --chdir and --export=ALL
mkdir sub
job -n2 --wrap 'srun --chdir=sub --export=ALL pwd; srun -n1 -D sub --mpi=none pwd'
## the step of Snakemake, without the job's variables
job -n1 -c2 --wrap 'env -u SLURM_NTASKS -u SLURM_NPROCS -u SLURM_CPUS_ON_NODE \
  -u SLURM_JOB_CPUS_PER_NODE srun -n1 --cpu-bind=q --cpus-per-task=2 --nodes=1 echo ran'
## the step of Parsl
job --nodes=1 --ntasks-per-node=2 --wrap 'srun --ntasks 2 -l bash -c "echo \$SLURM_JOB_NUM_NODES"'
## steps in an array
job -a 1-2 -n2 --wrap 'srun sh -c "echo \$SLURM_ARRAY_TASK_ID \$SLURM_PROCID"'
## steps are not listed [Steps]
submit --wrap 'srun true'; finish "$id"
[ "$SIDE" = nl ] || until sacct -nP -j "$id" -o JobID | grep -q '\.0'; do sleep 0.3; done
sacct -nP -j "$id" -o JobID
#< ID.batch
#< ID.0
## one task with too many CPUs [Steps]
job --wrap 'srun -c4 echo ran || echo failed'
#< failed
#> ran
## a step has only the CPUs of its tasks [Steps]
script '-n 2' <<'END'
srun -n1 sh -c 'touch first; for i in $(seq 50); do [ -e second ] || sleep 0.2; done; ls second' 2>&- &
until [ -e first ]; do sleep 0.1; done
srun -n1 touch second; wait
END
job job.sh | grep -x second || echo waited
#< waited
#> second
## a colon between commands
job -n2 --wrap 'srun -n1 echo first : -n1 echo second 2>/dev/null || echo failed'
## a missing program [Exit codes]
job --wrap 'srun missing 2>/dev/null; echo $?'
#< 2
#> 127
