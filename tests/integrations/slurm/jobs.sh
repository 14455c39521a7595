## the exit code of a script
job --wrap 'echo out; echo err >&2; exit 3'
## a script from standard input
job <<<$'#!/bin/sh\necho read'; sacct -nXP -j $id -o JobName
## arguments, and another interpreter
printf '#!/usr/bin/perl\n#SBATCH -n 2\nprint "@ARGV|$ENV{SLURM_NTASKS}\\n";' >job.pl
job job.pl 'a  b' -n
## a script without #!
echo true >job.sh; job job.sh
## output and error files
job -J name --output=%x.%j.out --error %u-%N-%%.err --wrap 'echo a; echo b >&2'
show name.* ./*.err
## --open-mode
echo old | tee a >b
job -o a --open-mode=append --wrap 'echo new'; job -o b --open-mode truncate --wrap 'echo new'
show a b
## --input and --chdir
mkdir sub; echo text >sub/in
job --chdir=sub -i in -o out --wrap 'cat; pwd; echo $SLURM_SUBMIT_DIR'; show sub/out
## an array
job --array=1-3 --wrap './vars; exit $((SLURM_ARRAY_TASK_ID == 2))'
## an array with a step and a limit
job -a 0-6:3%1 -o %A_%3a.log --wrap 'env | grep ^SLURM_ARRAY'; show ./*.log
## an array with a list
job --array 1,4,9 --wrap 'env | grep ^SLURM_ARRAY'
## what sbatch prints
sbatch --wrap true; sbatch -Q --wrap true; sbatch --parsable --wrap true
## --wait
sbatch --wait --wrap 'exit 5'; echo $?
## --wait for an array
sbatch -W -a 1-3 --wrap 'exit $((SLURM_ARRAY_TASK_ID == 2 ? 7 : 3))'; echo $?
## a chain of dependencies
submit --wrap 'until [ -e go ]; do sleep 0.1; done; echo first >>log'; first=$id
submit --dependency=afterok:$first --wrap 'echo second >>log; false'; second=$id
submit -d afternotok:$second,afterany:$first --wrap 'echo third >>log'
await_state $first R
await_state $second PD; until squeue -h -j $second -o %r | grep Dependency; do sleep 0.2; done
touch go; finish $id; cat log
## a singleton
submit -J only --wrap 'sleep 1; echo first >>log'
job -J only -d singleton --wrap 'echo second >>log'; cat log
## squeue for running and pending jobs
submit -J listed -n2 -t 10 --wrap 'sleep 600'; first=$id
submit -J listed -c3 --time=1-2 -d afterok:$first --wrap true
await_state $first R; until squeue -h -j $id -o %r | grep -q Dependency; do sleep 0.2; done
squeue -n listed | sed 's/[0-9]:[0-9][0-9]/0:00/'
squeue --name=listed --noheader --format='%i|%j|%u|%T|%r|%C|%D|%l|%P|%N|%Z'
squeue -h --me -n listed --states=PD -o %.10T; squeue -h -u root -n listed -t running -o %5t.
scancel $id $first
## squeue for an array
submit -a 1-4%1 --wrap 'sleep 600'; await_state ${id}_1 R
until squeue -h -j $id -t PD -o %r | grep -qv None; do sleep 0.2; done
squeue -h -j $id -o '%i %F %K %t %R'; squeue -h -r -j $id -o %i
scancel $id
## a finished job leaves squeue
job --wrap false
squeue -j $id; echo $?; squeue -h -t all -j $id -o '%T %r %R %N'
## squeue for an unknown job
squeue -j 999 2>/dev/null || echo failed
squeue -h -j 998,999; echo $?
## the layouts of sacct
job -J a-rather-long-name -n2 -t 1:30:00 --wrap 'exit 2'
sacct -X -j $id -o JobID,JobName,User,Partition,AllocCPUS,State,ExitCode,Timelimit,NodeList
sacct -X -b --jobs=$id; sacct -Xp -j $id --format=jobname%5,state
sacct --allocations --noheader --job $id --format=jobname%-22,state%20
## the status query of Snakemake
job -J query --wrap true
sacct -X --parsable2 --clusters all --noheader --format=JobIdRaw,State \
  --starttime "$(date -d '2 days ago' +%Y-%m-%dT%H:00)" --endtime now --name query
sacct -X -n --name query -S 2020-01-01 -E 2020-01-02; sacct -j $id.0 --format=Reason --noheader
## scancel --signal --batch
submit --wrap 'trap "echo caught; exit 0" USR1; touch ready; while :; do sleep 0.1; done'
until [ -e ready ]; do sleep 0.1; done
scancel --batch --signal=USR1 $id; finish $id; outcome $id; show slurm-*
## sinfo
submit --wrap 'sleep 600'; await_state $id R
# Slurm's node is in the state completing while the job of another script ends.
{ sinfo; sinfo -o %P; sinfo -N; sinfo --noheader --partition=nl --format='%R|%a|%l|%D|%T|%n|%.4c'; } |
  sed 's/completing/mixed/; s/comp n1/ mix n1/; s/comp /mix  /'
sinfo -h -p other; scancel $id
## a cancelled job [Accounting]
submit -J cancelled --wrap 'sleep 600'; await_state $id R
scancel --name=cancelled; finish $id; sacct -nXP -j $id -o State,Account
#< CANCELLED by 0|root
#> CANCELLED|
## a script that is killed [Exit codes]
sbatch -W --parsable --wrap 'kill -9 $$' >id; echo $?; finish "$(cat id)"; outcome "$(cat id)"
#< 1
#< ID|FAILED|0:9
#> 137
#> ID|FAILED|137:9
## a dependency that cannot be met [Dependencies]
submit --wrap 'until [ -e go ]; do sleep 0.1; done; false'; first=$id
submit -d afterok:$first --wrap true; touch go; finish $first
squeue -h -t all -j $id -o %T; scancel $id
#< PENDING
#> CANCELLED
## a time limit in seconds [Time limits]
submit -t 10:30 --wrap 'sleep 600'; squeue -h -j $id -o %l; scancel $id
#< 11:00
#> 10:30
## a missing directory for the output [Output]
job -o missing/out --wrap true | head -1 | cut -d'|' -f2
#< FAILED
#> COMPLETED
## an option that decides when a job runs [Rejected options]
submit --hold --wrap true && scancel $id && echo accepted || echo rejected
#< accepted
#> rejected
