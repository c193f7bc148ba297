# shellcheck shell=bash disable=SC2029
# Checks that the cluster of docs/operate/production.md needs a token, and that its commands can be repeated.

a_secret_is_stored() { drover var put app/db password=secret; }

at_the_end() {
    NOMAD_TOKEN='' drover job status 2>&1 | grep 'Permission denied' || return
    ! sed -sn '1,/agent started/p' "$MACHINES"/m*/agent.log | grep -E 'WARNING|(WARN|ERROR) (drover|config)' || return
    drover context list | grep 10.0.0.2 | grep 10.0.0.3 || return
    ssh root@10.0.0.1 drover cluster init | grep '^Nothing changed' || return
    ssh root@10.0.0.2 drover cluster join 10.0.0.1 "$FIRST_TOKEN" | grep '^Nothing changed' || return
    ssh root@10.0.0.3 curl -sf --cacert /var/lib/drover/cluster/ca.pem https://127.0.0.1:4646/v1/agent/health || return
    ssh root@10.0.0.3 systemctl is-enabled drover && the_job_ran_on
}
