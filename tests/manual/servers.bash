# shellcheck shell=bash
# Checks that the replaced server of docs/operate/servers.md answers under its new address, and that no task noticed.

at_the_end() {
    three_servers_are_healthy
    ! drover operator raft list-peers | grep server4 && NOMAD_ADDR=https://10.0.0.4:4646 the_job_ran_on
}
