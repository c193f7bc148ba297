# shellcheck shell=bash
# Checks that the cluster of docs/operate/own-certificates.md needs a token, and that its files suffice for a restore.

a_secret_is_stored() { drover var put app/db password=secret; }

at_the_end() {
    NOMAD_TOKEN='' drover job status 2>&1 | grep 'Permission denied' || return
    [ "$(ssh root@10.0.0.1 stat -c %a /etc/drover/agent-key.pem /etc/drover/snapshot.key | uniq)" = 600 ] || return
    local n temporary
    for n in 1 2 3; do ssh "root@10.0.0.$n" 'systemctl stop drover && rm -r /var/lib/drover' || return; done
    for n in 1 2 3; do ssh "root@10.0.0.$n" systemctl start drover || return; done
    until temporary=$(NOMAD_TOKEN='' drover acl bootstrap -t '{{.SecretID}}'); do sleep 1; done
    NOMAD_TOKEN=$temporary drover operator snapshot restore -key-file snapshot.key ~/backups/first.snap || return
    until drover alloc exec -job hello /bin/true; do sleep 1; done
    [ "$(drover var get -item password app/db)" = secret ] && the_job_ran_on
}
