# Traefik on each node. It has no token: the agent renders its routes, orders its certificates and watches it.
job "ingress-proxy" {
  namespace = "ingress"
  node_pool = "@node_pool@"
  type      = "system"

  constraint {
    attribute = "${attr.drover.feature_level}"
    operator  = ">="
    value     = "8"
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
      # The agent and Traefik use these two on the loopback of Traefik's network.
      port "challenge" {}
      port "metrics" {}
    }

    # Traefik loads its files together, so the check also shows that it has accepted the routes.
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
        command  = "/bin/sh" # if exec
        cap_drop = ["all"]
        cap_add  = ["net_bind_service"] # if exec
        args = [
          # A Traefik before 3.7.12 would refuse these flags, and only the node knows which one it has. # if exec
          "-c", # if exec
          "\"$0\" --help | grep -qi aliasheadersstrategy && set -- \"$@at@\" @alias_flags@; exec \"$0\" \"$@at@\"", # if exec
          "@traefik@", # if exec
          "--global.checknewversion=false",
          "--global.sendanonymoususage=false",
          "--entrypoints.http.address=:8080", # if docker
          "--entrypoints.https.address=:8443", # if docker
          "--entrypoints.http.address=${NOMAD_ADDR_http}", # if exec
          "--entrypoints.https.address=${NOMAD_ADDR_https}", # if exec
          "--entrypoints.https.asdefault=true",
          "--entrypoints.https6.asdefault=true", # if exec-ipv6
          "--entrypoints.metrics.address=127.0.0.1:${NOMAD_PORT_metrics}",
          "--entrypoints.https.forwardedheaders.trustedips=@trusted@", # if trusted
          # With Traefik's defaults of 1 MiB and 250, a few connections can use up the proxy's memory.
          "--entrypoints.http.http.maxheaderbytes=65536",
          "--entrypoints.https.http.maxheaderbytes=65536",
          "--entrypoints.http.http2.maxconcurrentstreams=100",
          "--entrypoints.https.http2.maxconcurrentstreams=100",
          # PHP and CGI take a visitor's X_Forwarded_For or X.Forwarded.For for the proxy's own header. # if aliases
          "--entrypoints.https.http.aliasheadersstrategy=@aliases@", # if aliases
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
          "--metrics.prometheus.entrypoint=metrics",
          "--metrics.prometheus.addrouterslabels=true",
          "--metrics.prometheus.addentrypointslabels=false",
          "--metrics.prometheus.addserviceslabels=false",
          "--metrics.prometheus.buckets=1",
          "--accesslog.format=json", # if access-log
          "--ping.manualrouting=true",
          "--providers.file.directory=${NOMAD_SECRETS_DIR}/traefik",
          "--providers.providersthrottleduration=200ms",
          "--serverstransport.forwardingtimeouts.dialtimeout=2s",
        ]
      }

      # Near this, Go collects its garbage sooner instead of growing past the limit.
      env { GOMEMLIMIT = "@soft_memory@MiB" }

      resources {
        cpu     = 100
        memory  = @memory@
        secrets = 32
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
      template {
        destination = "secrets/traefik/own.yml"
        change_mode = "noop"
        data        = <<END
http:
  middlewares:
    redirect: {redirectScheme: {scheme: https}}
  routers:
    redirect: {entryPoints: [@plain@], rule: "PathPrefix(`/`)", middlewares: [redirect], service: noop@at@internal}
    health: {entryPoints: [@plain@], rule: "Path(`/.well-known/ingress-health`)", service: ping@at@internal}
    acme: {entryPoints: [@plain@], rule: "PathPrefix(`/.well-known/acme-challenge/`)", service: acme}
    # A CDN may pass a challenge on over HTTPS.
    acme-tls: {rule: "PathPrefix(`/.well-known/acme-challenge/`)", priority: 1000, service: acme, tls: {}}
  services:
    acme: {loadBalancer: {servers: [{url: "http://127.0.0.1:{{ env "NOMAD_PORT_challenge" }}"}]}}
END
      }

      template {
        destination = "secrets/traefik/routes.yml"
        change_mode = "noop"
        data        = "{{ ingressFile `routes` }}"
      }

      template {
        destination = "secrets/traefik/certificates.yml"
        change_mode = "noop"
        data        = "{{ ingressFile `certificates` }}"
      }
    }
  }
}
