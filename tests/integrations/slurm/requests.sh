## no options
job --wrap ./vars
## -n, attached
job -n3 --wrap ./vars
## -n 1
job -n 1 --wrap ./vars
## --ntasks with a separate value
job --ntasks 2 --wrap ./vars
## an abbreviated option
job --ntasks-per-n=2 --cpus-per-t 2 --wrap './vars; echo $SLURM_CPUS_PER_TASK'
## -c for threads
script '-c 4' <<<'export OMP_NUM_THREADS=$SLURM_CPUS_PER_TASK; echo $OMP_NUM_THREADS; ./vars'
job job.sh
## tasks with threads
script --nodes=1 --ntasks=2 --cpus-per-task=3 <<<'./vars; echo $SLURM_CPUS_PER_TASK'
job job.sh
## --ntasks-per-node
script '-N 1' --ntasks-per-node=3 <<<./vars
job job.sh
## --tasks-per-node
script --tasks-per-node=3 <<<'srun ./vars'
job job.sh; job --tasks 2 --wrap 'srun --tasks-per-node=2 echo task'
## fewer tasks than --ntasks-per-node
job -n2 --ntasks-per-node 3 --wrap ./vars
## -N1 alone
job -N1 --wrap ./vars
## a range of nodes
job --nodes=1-2 -n3 --wrap ./vars
## more nodes than tasks
job -N2 -n1 --wrap './vars; srun echo once'
## --mincpus
job --mincpus=3 --wrap ./vars
## --overcommit
job -n3 --overcommit --wrap './vars; srun echo task'
## -O
job -O -n4 --mem-per-cpu=150 --wrap ./vars
## --mem in mebibytes
job --mem=300 --wrap ./vars
## --mem with units
for size in 1G 200M 1gb 204801K; do job --mem $size --wrap 'echo $SLURM_MEM_PER_NODE'; done
## --mem that equals nl's default
job --mem=256M --wrap ./vars
## --mem is for all tasks
job -n4 --mem=400M --wrap ./vars
## --mem=0
job --mem=0 --wrap ./vars
## --mem-per-cpu, as Cromwell submits
job -J cromwell_1 -D "$PWD" -o stdout -e stderr -t 600 -n 2 --mem-per-cpu=100 --wrap ./vars
show stdout stderr
## --mem-per-cpu with tasks and threads
script --ntasks-per-node=2 '-c 2' '--mem-per-cpu 100M' <<<./vars
job job.sh
## the command line overrides the script
script '-n 4' --mem=1G '-J script' <<<./vars
job -n2 --mem=200 --job-name=line job.sh
## two options for memory [Ignored options]
script '-n 2' --mem-per-cpu=100 <<<true
job --mem=300 job.sh | grep -E 'rejected|CPUs'
#< rejected
#> 2 CPUs, 300M
## input variables override the script
script '-J script' --mem=1G <<<./vars
SBATCH_JOB_NAME=variable SBATCH_MEM_PER_NODE=200 job job.sh
## the last directive wins, and those after a command do not count
script '-n 4' '--ntasks=2 # two' <<<$'./vars\n#SBATCH -n 8'
job job.sh
## a header from a university's guide
script --job-name=analysis --partition=nl --nodes=1 --ntasks=4 --cpus-per-task=1 \
  --mem-per-cpu=100M --time=0-00:05:00 --mail-type=NONE --output=%x-%j.log <<'END'
cd "$SLURM_SUBMIT_DIR"
echo "$SLURM_NTASKS tasks of $SLURM_JOB_USER on $SLURMD_NODENAME in $SLURM_JOB_PARTITION"
END
job job.sh; show analysis-*.log
## the header of Nextflow
script '-J nf-align_(1)' "-o $PWD/.command.log" --no-requeue '--signal B:USR2@30' '-c 2' \
  '-t 01:00:00' '--mem 200M' <<<./vars
job job.sh; show .command.log
## a job within a job [Variables]
script '-n 2' --mem=300 <<'END'
sbatch --parsable -o inner --wrap 'echo "outer $SLURM_NTASKS,$SLURM_MEM_PER_NODE"' >inner.id 2>/dev/null
END
job job.sh; finish "$(cat inner.id)"; show inner
#< outer 2,300
#> outer ,
## --export
export KEPT=1 OTHER=2
for list in ALL NONE KEPT ALL,NEW=3; do job --export=$list --wrap 'echo "$KEPT,$OTHER,$NEW"'; done
## an invalid number [Ignored options]
job --ntasks=two --wrap true | head -1
#< rejected
#> ID|COMPLETED|0:0
## all variables [Variables]
job --wrap 'env | grep -o "^SLURM[A-Z_]*" | sed s/^SLURM_//' | grep -v '|'
#< CLUSTER_NAME
#< CONF
#< JOB_ACCOUNT
#< JOB_QOS
#< NODE_ALIASES
#< PRIO_PROCESS
#< TASK_PID
#< TOPOLOGY_ADDR
#< TOPOLOGY_ADDR_PATTERN
#< WORKING_CLUSTER
#> CPUS_PER_TASK
## all else that a script and its steps observe [Variables]
echo 'sh "$OBSERVE" 2>/dev/null | grep -vE "^(SLURM|NL_)" | sed "/^TRACEPARENT/s/=.*//" | sort' >observe
sh observe >shell
job --wrap 'sh observe >script; srun sh observe >step'
changes() { comm -3 "$1" "$2" | sed "s/^\t/$2 has /; t; s/^/$2 lacks /" | sed 's|/nl-task-[^/]*|/PRIVATE|'; }
changes shell script; changes script step
#< script has TMPDIR=/tmp
#> script has TMPDIR=/tmp/PRIVATE/tmp
#> script has PYTHONUNBUFFERED=1
#> script has TRACEPARENT
#> script has LOGNAME=root
#> script lacks SHLVL=1
#< step has SRUN_DEBUG=3
## a missing TMPDIR [Temporary files]
TMPDIR=$PWD/scratch job --wrap 'cd "$TMPDIR" && basename "$PWD"'
#< scratch
#> tmp
## the caller's TMPDIR is kept if it is usable
mkdir scratch
TMPDIR=$PWD/scratch job --wrap 'cd "$TMPDIR" && pwd'
TMPDIR=/proc/none job --wrap 'rm "$(mktemp)" && echo usable' | grep -x usable
## a job within a job has a TMPDIR after the outer job has ended
script <<'END'
sbatch --parsable -o inner --wrap 'touch started; until [ -e go ]; do sleep 0.1; done; sleep 1
  rm "$(mktemp -p "${TMPDIR:?}")" && echo usable' >inner.id 2>/dev/null
until [ -e started ]; do sleep 0.1; done
END
job job.sh; touch go; finish "$(cat inner.id)"; show inner
## scontrol show hostnames
job --wrap 'scontrol show hostnames | wc -l; [ "$(scontrol show hostname $SLURM_NODELIST)" = $SLURM_NODELIST ]'
scontrol show hostnames 'a[08-10,3],b,r[1-2]c[1-2]'
## the list of nodes [Variables]
job --wrap 'echo $SLURM_JOB_NODELIST $SLURM_NODELIST'
#< n1 n1
#> localhost localhost
## a credential [Credentials]
HF_TOKEN=1 job --wrap 'echo "token $HF_TOKEN."'
#< token 1.
#> token .
## a shell function [Shell functions and limits]
greet() { echo hello; }; export -f greet
script <<<'greet 2>/dev/null || echo missing'
job job.sh
#< hello
#> missing
## soft limits [Shell functions and limits]
ulimit -S -n 777
job --wrap '[ $(ulimit -n) = 777 ] && echo passed || echo own'
#< passed
#> own
## an option without an equivalent [Ignored options]
job -p missing --wrap true | head -1
#< rejected
#> ID|COMPLETED|0:0
## a request that no node can meet [Large requests]
submit --mem=9000G --wrap true && squeue -h -j "$id" -o '%T %r' && scancel "$id" || echo rejected
#< rejected
#> PENDING PartitionConfig
## more tasks than the node has CPUs [Large requests]
submit -n 65 --wrap 'echo $SLURM_NTASKS on $SLURM_CPUS_ON_NODE'
if [ "$SIDE" = nl ]; then finish "$id"; cat slurm-*; else squeue -h -j "$id" -o %T; scancel "$id"; fi
#< PENDING
#> 65 on 64
## the hosts of several nodes [Hosts]
SLURM_JOB_NODELIST=own SLURM_JOB_NUM_NODES=2 scontrol show hostnames own | xargs
#< own
#> own own
## a misspelled count of tasks [Ignored options]
script --ntaks=2 <<<'srun touch ran'
if submit job.sh; then finish "$id"; squeue -h -t all -j "$id" -o %T; else echo rejected; fi
ls ran 2>/dev/null
#< rejected
#> FAILED
## several nodes [One node]
submit -N2 --ntasks-per-node=1 --wrap 'srun touch ran || srun -n $SLURM_NTASKS touch ran ||
  srun -n $SLURM_NNODES touch ran || srun -N $SLURM_JOB_NUM_NODES -n $SLURM_JOB_NUM_NODES touch ran'
if [ "$SIDE" = nl ]; then finish "$id"; fi
squeue -h -t all -j "$id" -o %T; scancel "$id"; ls ran 2>/dev/null
#< PENDING
#> FAILED
