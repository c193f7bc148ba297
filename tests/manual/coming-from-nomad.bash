# shellcheck shell=bash
# Starts the Nomad that docs/start/coming-from-nomad.md begins with, and checks where the jobs run at its end.

job() {
    cat >"$1.nomad" <<END
job "$1" {
  $3
  group "main" {
    $4
    task "main" {
      driver = "$2"
      config {
        command = "/bin/sleep"
        args    = ["600"]
      }
    }
  }
}
END
    nomad job run -detach "$1.nomad"
}

start_nomad() {
    cat >nomad.hcl <<END
data_dir             = "$PWD/nomad"
bind_addr            = "127.0.0.1"
disable_update_check = true
advertise { http = "127.0.0.1" rpc = "127.0.0.1" serf = "127.0.0.1" }
acl { enabled = true }
server { enabled = true bootstrap_expect = 1 }
client {
  enabled           = true
  network_interface = "lo"
  cpu_total_compute = 4000
  options { "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault" }
}
plugin "raw_exec" { config { enabled = true } }
END
    # The file stays Drover's too, so Nomad alone gets the settings that keep it from looking for a Consul.
    echo 'consul { auto_advertise = false server_auto_join = false client_auto_join = false }' >alone.hcl
    nomad agent -config nomad.hcl -config alone.hcl >nomad.log 2>&1 &
    until NOMAD_TOKEN=$(nomad acl bootstrap -t '{{.SecretID}}'); do sleep 1; done
    export NOMAD_TOKEN
    echo 'namespace "default" { policy = "write" }' | nomad acl policy apply deploy -
    pipeline=$(nomad acl token create -policy deploy -t '{{.SecretID}}')
    until nomad var put nomad/jobs/web greeting=hello; do sleep 1; done
    local soon='update { min_healthy_time = "1s" }'
    job web raw_exec "$soon"
    job db raw_exec "$soon" $'network {\nport "db" { static = 5432 }\n}'
    job jail pot
    job backup raw_exec $'type = "batch"\nperiodic { crons = ["@yearly"] }'
    until [ "$(nomad operator api /v1/allocations | jq '[.[] | select(.ClientStatus == "running")] | length')" = 2 ]; do
        sleep 1
    done
}

started() { NOMAD_TOKEN=$pipeline drover operator api "$1/v1/jobs" | jq -c '[.[] | select(.Stop | not) | .ID]'; }

at_the_end() {
    [ "$(started "$NOMAD_ADDR")" = '["backup","db","web"]' ] && [ "$(started "$DROVER_FROM_ADDR")" = '["jail"]' ] || return
    [ "$(drover var list -out terse)" = nomad/jobs/web ] || return
    NOMAD_TOKEN=$DROVER_FROM_TOKEN nomad operator snapshot save -address "$DROVER_FROM_ADDR" nomad.snap
    drover operator snapshot restore nomad.snap 2>&1 | grep 'Nomad snapshot.*drover import'
}
