variable "host" { default = "shop.example.com" }
variable "title" { default = "Shop" }
# A short name gives no port, so this one is fixed. Give each copy of the shop its own.
variable "db_port" { default = 5432 }

job "shop" {
  group "db" {
    # There is never a second one, and it stays with its data.
    protected = true
    disconnect { replace = false }
    volume "data" { create = true }
    network {
      port "sql" { static = var.db_port }
    }

    task "postgres" {
      driver      = "docker"
      kill_signal = "SIGINT"
      config {
        image = "postgres:17"
        ports = ["sql"]
      }
      secret "db" {
        provider = "nomad"
        path     = "nomad/jobs/${NOMAD_JOB_ID}"
      }
      env {
        PGPORT               = var.db_port
        PGUSER               = "postgres"
        POSTGRES_PASSWORD    = "${secret.db.password}"
        POSTGRES_INITDB_ARGS = "--auth-host=scram-sha-256"
      }
      volume_mount {
        volume      = "data"
        destination = "/var/lib/postgresql/data"
      }
      service {
        name = "db"
        port = "sql"
        check {
          type     = "script"
          command  = "pg_isready"
          interval = "5s"
          timeout  = "5s"
        }
      }
    }
  }

  group "web" {
    count          = 2
    shutdown_delay = "5s"
    update { auto_revert = true }
    network {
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

    task "web" {
      driver = "docker"
      secret "db" {
        provider = "nomad"
        path     = "nomad/jobs/${NOMAD_JOB_ID}"
      }
      env {
        TITLE      = var.title
        PGHOST     = "db"
        PGPORT     = var.db_port
        PGDATABASE = "postgres"
        PGUSER     = "${secret.db.user}"
        PGPASSWORD = "${secret.db.password}"
      }
      # Put your own image here. The sample borrows Perl and psql from this one.
      config {
        image = "postgres:17"
        ports = ["http"]
        args  = ["perl", "-e", file("app.pl")]
      }
    }
  }
}
