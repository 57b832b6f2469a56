#!/bin/bash
#SBATCH --job-name=misrule-nightly
#SBATCH --array=1-16
#SBATCH --cpus-per-task=8
#SBATCH --mem=16G
#SBATCH --time=08:30:00
#SBATCH --requeue
#SBATCH --output=misrule-%a.log

# All tasks share the campaign on this server. --time counts the time that the campaign has run, so a requeued task ends with the others.
: "${MISRULE_REDIS:?set it to redis://HOST/NAME}"

# With exec, Slurm waits for misrule to upload its last results after SIGTERM. Exit code 1 means that the campaign found failures.
exec misrule fuzz omnipaxos --shards 128 --time 8h --stop-after 0 --quiet --join "$MISRULE_REDIS"
