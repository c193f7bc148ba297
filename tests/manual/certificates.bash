# shellcheck shell=bash
# Checks that a context follows docs/operate/certificates.md and then a change with -distrust, and that no task notices.

at_the_end() {
    local pin
    drover cluster ca rotate -distrust && pin=$(drover operator api /v1/cluster/ca | jq -r .Pin) || return
    ! drover context refresh -ca-pin "$CA_PIN" && drover context refresh -ca-pin "$pin" || return
    [ "$(grep -c BEGIN ~/.config/drover/contexts/production.pem)" = 1 ] || return
    eventually drover alloc exec -job hello /bin/true
    the_job_ran_on
}
