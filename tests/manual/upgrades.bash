# shellcheck shell=bash
# Checks that the restarts of docs/operate/upgrades.md restart no task.

at_the_end() {
    until drover alloc exec -job hello /bin/true; do sleep 1; done
    the_job_ran_on
}
