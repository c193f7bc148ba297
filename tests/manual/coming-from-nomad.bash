# shellcheck shell=bash
# Starts the Nomad that docs/start/coming-from-nomad.md begins with on the page's machines: with TLS, ACLs,
# logins to Consul, Traefik on two machines, a web service and a database. visitor.py uses the site until the page ends.
# The variables in what ssh sends are meant to be those of this shell.
# shellcheck disable=SC2029,SC2087

nomad() { "$NOMAD_BIN" "$@"; }
consul() { consul-1.8 "$@"; }

# start_consul NUMBER: the first machine has the server.
start_consul() {
    local role=-retry-join=10.0.0.1
    [ "$1" != 1 ] || role='-server -bootstrap'
    ssh "root@10.0.0.$1" "exec consul-1.8 agent $role -bind=10.0.0.$1 -config-file=$PWD/consul.hcl" >"consul$1.log" 2>&1 &
}

# start_agent NUMBER ROLE
start_agent() {
    ssh "root@10.0.0.$1" 'mkdir /etc/nomad.d && cat >/etc/nomad.d/nomad.hcl' <<END || return
data_dir             = "/var/lib/nomad"
disable_update_check = true
acl { enabled = true }
server {
  $([ "$2" != server ] || echo 'enabled = true bootstrap_expect = 3')
  heartbeat_grace = "1m"
  server_join { retry_join = ["10.0.0.1", "10.0.0.2", "10.0.0.3"] retry_interval = "1s" }
}
client {
  $([ "$2" != client ] || echo 'enabled = true')
  servers                 = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
  cpu_total_compute       = 4000
  gc_disk_usage_threshold = 99
  options { "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,vault" }
}
tls {
  http                   = true
  rpc                    = true
  verify_server_hostname = true
  ca_file                = "/etc/nomad.d/nomad-agent-ca.pem"
  cert_file              = "/etc/nomad.d/global-$2-nomad.pem"
  key_file               = "/etc/nomad.d/global-$2-nomad-key.pem"
}
consul {
  address = "127.0.0.1:8500"
  token   = "$CONSUL_HTTP_TOKEN"
  auto_advertise   = false
  server_auto_join = false
  client_auto_join = false
  service_identity { aud = ["consul.io"] ttl = "1h" }
  task_identity { aud = ["consul.io"] ttl = "1h" }
}
plugin "raw_exec" { config { enabled = true } }
END
    scp nomad-agent-ca.pem "global-$2"-*.pem "root@10.0.0.$1:/etc/nomad.d/" || return
    ssh "root@10.0.0.$1" "echo \$\$ >/run/nomad.main && exec $NOMAD_BIN agent -config /etc/nomad.d" >"nomad$1.log" 2>&1 &
}

# job NAME JOB_SETTINGS GROUP_SETTINGS: runs the script on standard input.
job() {
    cat >"$1.nomad" <<END
job "$1" {
  $2
  group "main" {
    $3
    task "main" {
      driver = "raw_exec"
      consul {}
      template {
        destination = "local/run"
        data        = <<SCRIPT
$(cat)
SCRIPT
      }
      config {
        command = "/bin/sh"
        args    = ["-e", "local/run"]
      }
    }
  }
}
END
    nomad job run -detach "$1.nomad"
}

# serves NAME PORT_SETTINGS [TAGS]
serves() {
    cat <<END
shutdown_delay = "6s"
update { min_healthy_time = "4s" }
network {
  port "main" { $2 }
}
service {
  name = "$1"
  port = "main"
  tags = [${3:-}]
  check {
    type     = "tcp"
    interval = "1s"
    timeout  = "5s"
  }
}
END
}

run_the_jobs() {
    local bin as_nobody='setpriv --reuid 65534 --regid 65534 --clear-groups'
    local tags='"traefik.enable=true", "traefik.http.routers.web.rule=PathPrefix(\"/\")"'
    bin=$(pg_config --bindir)
    job db $'constraint {\nattribute = "${node.unique.name}"\nvalue = "machine11"\n}' "$(serves db 'static = 5432')" <<END || return
cd /var/lib
if [ ! -d db ]; then
  install -d -o 65534 db && $as_nobody $bin/initdb -U postgres db
  echo 'host all all 10.0.0.0/24 trust' >>db/pg_hba.conf
  echo 'CREATE TABLE rows (number int)' | $as_nobody $bin/postgres --single -D db postgres
fi
exec $as_nobody $bin/postgres -D db -k '' -h 10.0.0.11 -c 'log_line_prefix=%n ' 2>>$PWD/database.log
END
    job web '' $'count = 2\n'"$(serves web '' "$tags")" <<END || return
mkdir -p local/cgi-bin
echo '{{ with nomadVar "nomad/jobs/web" }}{{ .greeting }}{{ end }} {{ key "name" }}' >local/index.html
cat >local/cgi-bin/rows <<'ROWS'
#!/bin/sh
sql='SELECT * FROM rows'
[ -z "\$QUERY_STRING" ] || sql="INSERT INTO rows VALUES (\$QUERY_STRING)"
rows=\$($bin/psql -qAt -h 10.0.0.11 -U postgres -c "\$sql") || printf 'Status: 503 No database\r\n'
printf 'Content-Type: text/plain\r\n\r\n%s\n' "\$rows"
ROWS
chmod +x local/cgi-bin/rows
exec busybox httpd -f -p \$NOMAD_PORT_main -h local
END
    job proxy 'type = "system"' "$(serves proxy 'static = 80')" <<'END' || return
exec traefik --entrypoints.web.address=:80 --global.checkNewVersion=false --global.sendAnonymousUsage=false \
  --providers.consulcatalog.endpoint.address=127.0.0.1:8500 --providers.consulcatalog.endpoint.token=$CONSUL_TOKEN \
  --providers.consulcatalog.watch=true --providers.consulcatalog.exposedByDefault=false
END
    job backup $'type = "batch"\nperiodic { crons = ["@yearly"] }' '' <<END
export NOMAD_CACERT=$NOMAD_CACERT NOMAD_TOKEN=$NOMAD_TOKEN
$NOMAD_BIN operator snapshot save -address=https://10.0.0.1:4646 $PWD/backup.snap
END
}

has_two_nodes() { [ "$("$1" node status | grep -c ready)" = 2 ]; }
the_nodes_have_joined() { eventually has_two_nodes drover; }
bootstrap() { NOMAD_TOKEN=$(nomad acl bootstrap -t '{{.SecretID}}'); }
is_deployed() { nomad job deployments -latest "$1" | grep -q successful; }

start_nomad() {
    export NOMAD_ADDR=https://10.0.0.1:4646 NOMAD_CACERT=$PWD/nomad-agent-ca.pem NOMAD_TOKEN
    export CONSUL_HTTP_ADDR=10.0.0.1:8500 CONSUL_HTTP_TOKEN=33333333-3333-4333-8333-333333333333
    cat >consul.hcl <<END
data_dir             = "/var/lib/consul"
client_addr          = "0.0.0.0"
primary_datacenter   = "dc1"
disable_update_check = true
retry_interval       = "1s"
acl {
  enabled        = true
  default_policy = "deny"
  tokens { master = "$CONSUL_HTTP_TOKEN" agent = "$CONSUL_HTTP_TOKEN" }
}
END
    nomad tls ca create && nomad tls cert create -client &&
        nomad tls cert create -server -additional-ipaddress=10.0.0.{1,2,3} || return
    local n name
    for n in 1 2 3 11 12; do start_consul $n; done
    for n in 11 12; do eventually consul acl token read -self -http-addr=10.0.0.$n:8500; done
    for n in 1 2 3; do start_agent $n server || return; done
    for n in 11 12; do start_agent $n client || return; done
    eventually bootstrap
    eventually nomad var put nomad/jobs/web greeting=hello
    eventually has_two_nodes nomad
    echo 'namespace "default" { policy = "write" }' | nomad acl policy apply deploy - &&
        pipeline=$(nomad acl token create -policy deploy -t '{{.SecretID}}') &&
        drover setup consul -y -jwks-url=$NOMAD_ADDR/.well-known/jwks.json -jwks-ca-file="$NOMAD_CACERT" &&
        consul kv put name world && run_the_jobs || return
    for name in db web; do eventually is_deployed $name; done
    for n in 11 12; do eventually curl --noproxy '*' -fsS http://10.0.0.$n/cgi-bin/rows; done
    nomad operator snapshot save nomad.snap || return
    python3 -B "$CHECKOUT/tests/manual/visitor.py" database.log >visitor.log 2>&1 &
    visitor=$!
}

# The page has just shown the way back.
all_jobs_have_moved() { drover import -move web proxy; }

# A line that the reader types counts once, also in a loop, and so does a file. Step 1 is an edit and a restart.
count_commands() {
    awk '/^## / { on_the_way = !/Go back/ }
        /^```/ { in_shell = /sh$/; count += 2 * /hcl$/; next }
        in_file { in_file = !/^END$/; next }
        in_shell && on_the_way { in_file = /<<END$/; count += !/^done$|; do$|\\$/ }
        END { print count }' "$CHECKOUT/docs/start/coming-from-nomad.md"
}

at_the_end() {
    echo "The page has $(count_commands) commands and edits." && [ "$(count_commands)" -le 20 ] || return
    [ "$NOMAD_ADDR" = https://10.0.0.1:4646 ] || return
    [ "$(drover operator raft list-peers | grep -c ':4647 .*true')" = 3 ] || return
    # The old pipeline deploys with its old command, token and address, and the new tasks log in to Consul.
    sed 's/mkdir -p/mkdir -pv/' web.nomad | NOMAD_TOKEN=$pipeline nomad job run - >deploy.log || return
    drover job periodic force -detach backup && eventually test -e backup.snap || return
    if drover operator attention | grep 'no root keys'; then return 1; fi
    kill "$visitor" && wait "$visitor" && cat visitor.log || return
    drover operator snapshot restore nomad.snap 2>&1 | grep 'Nomad snapshot.*drover import'
}
