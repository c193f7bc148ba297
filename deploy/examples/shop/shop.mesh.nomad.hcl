# shop.nomad.hcl with the database behind the service mesh. Only the networks, the services and PGHOST differ.
variable "host" { default = "shop.example.com" }
variable "title" { default = "Shop" }
# The mesh has one set of names for all namespaces. Give each namespace its own prefix.
variable "prefix" { default = "shop" }

job "shop" {
  group "db" {
    # There is never a second one, and it stays with its data.
    protected = true
    disconnect { replace = false }
    volume "data" { create = true }
    network { mode = "bridge" }
    service {
      name = "${var.prefix}-db"
      port = "5432"
      connect {
        sidecar_service {}
      }
      check {
        type     = "script"
        task     = "postgres"
        command  = "pg_isready"
        interval = "5s"
        timeout  = "5s"
      }
    }

    task "postgres" {
      driver      = "docker"
      kill_signal = "SIGINT"
      config {
        image = "postgres:17"
        args  = ["postgres", "-h", "127.0.0.1"]
      }
      secret "db" {
        provider = "nomad"
        path     = "nomad/jobs/${NOMAD_JOB_ID}"
      }
      env {
        PGUSER               = "postgres"
        POSTGRES_PASSWORD    = "${secret.db.password}"
        POSTGRES_INITDB_ARGS = "--auth-host=scram-sha-256"
      }
      volume_mount {
        volume      = "data"
        destination = "/var/lib/postgresql/data"
      }
    }
  }

  group "web" {
    count          = 2
    shutdown_delay = "5s"
    update { auto_revert = true }
    # With this, `operator rebalance` parts two instances that an outage has put on one machine.
    spread { attribute = "${node.unique.id}" }
    network {
      mode = "bridge"
      port "http" { to = 8080 }
    }
    service {
      name = "web"
      port = "http"
      tags = ["https=${var.host}"]
      check {
        type     = "http"
        path     = "/health"
        interval = "5s"
        timeout  = "5s"
      }
    }
    service {
      name = "${var.prefix}-web"
      connect {
        sidecar_service {
          proxy {
            upstreams {
              destination_name = "${var.prefix}-db"
              local_bind_port  = 5432
            }
          }
        }
      }
    }

    task "web" {
      driver = "docker"
      secret "db" {
        provider = "nomad"
        path     = "nomad/jobs/${NOMAD_JOB_ID}"
      }
      env {
        TITLE      = var.title
        PGHOST     = "127.0.0.1"
        PGDATABASE = "postgres"
        PGUSER     = "${secret.db.user}"
        PGPASSWORD = "${secret.db.password}"
      }
      # Put your own image here. The sample borrows Perl and psql from this one.
      config {
        image = "postgres:17"
        args  = ["perl", "-e", file("app.pl")]
      }
    }
  }
}
