# Traefik on each node. It has no token: the agent renders its routes and certificates.
job "ingress-proxy" {
  namespace = "ingress"
  node_pool = "@node_pool@"
  type      = "system"

  constraint {
    attribute = "${attr.drover.feature_level}"
    operator  = ">="
    value     = "7"
  }

  group "proxy" {
    # Traefik drops connections at its start and stop. The node refuses them instead, so clients try another node.
    meta {
      drover_gate_ports  = "true"
      drover_public_ipv6 = "true" # if ipv6
    }
    shutdown_delay = "1s"

    update {
      max_parallel     = 1
      min_healthy_time = "2s"
      auto_revert      = true
    }

    restart {
      attempts = 10
      interval = "1m"
      delay    = "2s"
      mode     = "delay"
    }

    network {
      port "http" {
        host_network = "@host_network@"
        static       = 80
        to           = 8080 # if docker
      }
      port "https" {
        host_network = "@host_network@"
        static       = 443
        to           = 8443 # if docker
      }
    }

    # The path is one of the routes, so the check also shows that Traefik has accepted them.
    service {
      name     = "ingress-proxy"
      provider = "nomad"
      port     = "http"
      check {
        type     = "http"
        path     = "/.well-known/ingress-health"
        interval = "1s"
        timeout  = "5s"
      }
    }

    task "traefik" {
      driver       = "@driver@"
      user         = "nobody"
      kill_timeout = "15s"

      config {
        image    = "@traefik@" # if docker
        ports    = ["http", "https"] # if docker
        command  = "@traefik@" # if exec
        cap_drop = ["all"]
        cap_add  = ["net_bind_service"] # if exec
        args = [
          "--global.checknewversion=false",
          "--global.sendanonymoususage=false",
          "--entrypoints.http.address=:8080", # if docker
          "--entrypoints.https.address=:8443", # if docker
          "--entrypoints.http.address=${NOMAD_ADDR_http}", # if exec
          "--entrypoints.https.address=${NOMAD_ADDR_https}", # if exec
          "--entrypoints.https.forwardedheaders.trustedips=@trusted@", # if trusted
          # With Traefik's defaults of 1 MiB and 250, a few connections can use up the proxy's memory.
          "--entrypoints.http.http.maxheaderbytes=65536",
          "--entrypoints.https.http.maxheaderbytes=65536",
          "--entrypoints.http.http2.maxconcurrentstreams=100",
          "--entrypoints.https.http2.maxconcurrentstreams=100",
          # Traefik's default would end an upload after a minute.
          "--entrypoints.https.transport.respondingtimeouts.readtimeout=30m",
          "--entrypoints.http6.address=${HTTP_IPV6}", # if exec-ipv6
          "--entrypoints.https6.address=${HTTPS_IPV6}", # if exec-ipv6
          "--entrypoints.http6.http.maxheaderbytes=65536", # if exec-ipv6
          "--entrypoints.https6.http.maxheaderbytes=65536", # if exec-ipv6
          "--entrypoints.http6.http2.maxconcurrentstreams=100", # if exec-ipv6
          "--entrypoints.https6.http2.maxconcurrentstreams=100", # if exec-ipv6
          "--entrypoints.https6.transport.respondingtimeouts.readtimeout=30m", # if exec-ipv6
          "--entrypoints.https6.forwardedheaders.trustedips=@trusted@", # if exec-ipv6 trusted
          "--ping.manualrouting=true",
          "--providers.file.directory=${NOMAD_SECRETS_DIR}/traefik",
          "--providers.providersthrottleduration=200ms",
          "--serverstransport.forwardingtimeouts.dialtimeout=2s",
        ]
      }

      resources {
        cpu     = 100
        memory  = 256
        secrets = 16
      }

      # An entry point has one address. On a node without IPv6, the second pair idles on loopback. # if exec-ipv6
      template { # if exec-ipv6
        destination = "local/ipv6.env" # if exec-ipv6
        env         = true # if exec-ipv6
        data        = <<END # if exec-ipv6
{{- $ip := env "attr.unique.network.public-ipv6" -}} # if exec-ipv6
HTTP_IPV6={{ if $ip }}[{{ $ip }}]:80{{ else }}127.0.0.1:0{{ end }} # if exec-ipv6
HTTPS_IPV6={{ if $ip }}[{{ $ip }}]:443{{ else }}127.0.0.1:0{{ end }} # if exec-ipv6
END # if exec-ipv6
      } # if exec-ipv6
 # if exec-ipv6
      # The keys stand in the watched file itself, so that a renewal changes it.
      template {
        destination = "secrets/traefik/routes.yml"
        change_mode = "noop"
        data        = <<END
@routes.tpl@
END
      }
    }
  }
}
