# shellcheck shell=bash
# Checks what docs/operate/securing.md says about certificates. The page's blocks have set `agent`.
# shellcheck disable=SC2154

all_reloads_are_logged() { [ "$(grep -c 'configuration reloaded' agent.log)" = "$reloads" ]; }
the_agent_has_reloaded() {
    reloads=$((reloads + 1))
    eventually all_reloads_are_logged
}
reachable_by_name() { drover node status -tls-server-name drover.example.com; }

# A caller needs a certificate, and a renewal that drops a name gets a warning.
at_the_end() {
    the_agent_has_reloaded
    ! NOMAD_CLIENT_CERT='' NOMAD_CLIENT_KEY='' drover node status || return
    reachable_by_name && ! grep 'lacks names' agent.log || return
    rm global-server-nomad*.pem
    drover tls cert create -server
    kill -HUP "$agent"
    the_agent_has_reloaded
    ! reachable_by_name && grep 'lacks names.*drover.example.com' agent.log || return
    kill "$agent"
    wait
}
