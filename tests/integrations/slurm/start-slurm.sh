#!/bin/bash
# Runs a one-node Slurm with accounting until standard input closes.
# Usage: start-slurm.sh UNPACKED DIRECTORY CPUS MEBIBYTES, as process 1 of new namespaces.
set -eu
unpacked=$1 cpus=$3 mebibytes=$4
mkdir -p "$2" && cd "$2"

mkdir -p links/usr/sbin links/etc/slurm state spool database
for name in slurmctld slurmd slurmstepd; do ln -s $name-wlm links/usr/sbin/$name; done
echo '127.0.0.1 localhost n1' >links/etc/hosts
cat >links/etc/slurm/slurm.conf <<END
ClusterName=nl
SlurmctldHost=n1
SlurmUser=root
StateSaveLocation=$PWD/state
SlurmdSpoolDir=$PWD/spool
SlurmctldLogFile=$PWD/slurmctld.log
SlurmdLogFile=$PWD/slurmd.log
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
MailProg=/bin/true
SlurmdParameters=config_overrides
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SchedulerParameters=batch_sched_delay=0,sched_min_interval=0,sched_interval=1
AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageHost=localhost
MessageTimeout=60
FirstJobId=10000000
NodeName=n1 CPUs=$cpus RealMemory=$mebibytes
PartitionName=nl Nodes=n1 Default=YES
END
(umask 077 && cat >links/etc/slurm/slurmdbd.conf) <<END
DbdHost=localhost
SlurmUser=root
LogFile=$PWD/slurmdbd.log
StorageType=accounting_storage/mysql
StorageHost=127.0.0.1
StorageUser=root
END

hostname n1
ip link set lo up
# Slurm resolves names with AI_ADDRCONFIG, which does not count 127.0.0.1.
ip address add 127.0.0.2/8 dev lo
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs database
mount -t overlay overlay -o "lowerdir=$PWD/links/usr:$unpacked/usr:/usr" /usr
mount -t overlay overlay -o "lowerdir=$PWD/links/etc:/etc" /etc

# Each daemon needs the previous one.
await() {
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt 180 ] || { tail -n 20 ./*.log >&2; exit 1; }
    sleep 0.2
  done
}
listens() { [ -n "$(ss -Hltn "sport = $1")" ]; }
is_idle() { [ "$(sinfo -h -o %t)" = idle ]; }

mkdir /run/munge
mungekey --create --keyfile /run/munge/key
munged --force --key-file /run/munge/key --log-file "$PWD/munged.log" --seed-file /run/munge/seed
mariadbd --no-defaults --user=root --datadir="$PWD/database" --socket=/run/mariadb \
  --bind-address=127.0.0.1 --skip-grant-tables >mariadb.log 2>&1 &
await listens 3306
slurmdbd
await sacctmgr -n list cluster
slurmctld
slurmd
await is_idle
echo ready
read -r _ || true
