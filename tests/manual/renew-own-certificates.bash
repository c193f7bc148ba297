# shellcheck shell=bash
# Checks that a server shows another certificate after docs/operate/renew-own-certificates.md, and no task noticed.

expiry() { curl -sv --cacert nomad-agent-ca.pem https://10.0.0.1:4646/v1/status/leader 2>&1 | grep 'expire date'; }
note_the_certificate() { noted=$(expiry); }

at_the_end() {
    local present
    until present=$(expiry) && [ "$present" != "$noted" ]; do sleep 1; done
    the_job_ran_on
}
