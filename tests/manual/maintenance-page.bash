# shellcheck shell=bash
# Gives docs/guides/maintenance-page.md an ingress and the site of docs/guides/ingress.md. No CA responds, so the proxy
# shows a self-signed certificate.

curl() { command curl --insecure --noproxy '*' --resolve "hello.example.com:443:$proxy" "$@"; }
shows() { [ "$(curl -s https://hello.example.com)" = "$1" ]; }
the_node_is_ready() { drover node status 2>/dev/null | grep -q ready; }

the_site_runs() {
    local image
    image=$(PYTHONPATH=$CHECKOUT/tests python3 -B -c 'from rig.images import *
print(*INGRESS, end="")
archive(Path("traefik.tar"), {"/usr/local/bin/traefik": "traefik"})') || return
    docker import --change 'ENTRYPOINT ["/entrypoint.sh"]' traefik.tar "$image" || return
    echo 'client { network_interface = "docker0" }' >agent.hcl
    drover agent -dev -config agent.hcl >agent.log 2>&1 &
    agent=$!
    eventually the_node_is_ready
    drover setup ingress -email ops@example.com -allow default -host-network=default \
        -acme-directory=https://127.0.0.1:1/directory || return
    sed -n '/^job "hello" {$/,/^}$/p' "$CHECKOUT/docs/guides/ingress.md" | drover job run - || return
    proxy=$(drover service info -t '{{(index . 0).Address}}' hello)
    eventually shows Hello
}

the_site_has_kept_its_host() { shows Hello && drover operator api /v1/ingress/hosts | grep refused; }

# The page's other way, which leaves the job running.
at_the_end() {
    drover job run -detach -accept=shares-host maintenance.nomad.hcl && drover job wait maintenance || return
    drover job inspect -hcl hello >hello.nomad.hcl
    grep -v https= hello.nomad.hcl | drover job run -accept=drops-host - || return
    eventually shows 'We will be back soon.'
    drover job run hello.nomad.hcl || return
    eventually shows Hello
    kill "$agent" && wait "$agent"
}
