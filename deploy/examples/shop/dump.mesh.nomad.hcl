# The mesh has one set of names for all namespaces. Give each namespace its own prefix.
variable "prefix" { default = "shop" }

job "dump" {
  type = "batch"
  periodic {
    crons            = ["30 3 * * *"]
    prohibit_overlap = true
  }

  group "dump" {
    max_run_duration = "2h"
    volume "dumps" {
      type        = "host"
      source      = "dumps"
      access_mode = "single-node-single-writer"
    }
    network { mode = "bridge" }
    service {
      name = "${var.prefix}-dump"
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

    task "dump" {
      driver = "docker"
      secret "db" {
        provider = "nomad"
        path     = "nomad/jobs/shop"
      }
      env = { PGHOST = "127.0.0.1", PGDATABASE = "postgres", PGUSER = "${secret.db.user}", PGPASSWORD = "${secret.db.password}" }
      # It keeps one dump for each day of the week. A failed run replaces none.
      config {
        image = "postgres:17"
        args  = ["sh", "-ec", "pg_dump --clean --if-exists -f /dumps/part; mv /dumps/part /dumps/$(date +%a).sql"]
      }
      volume_mount {
        volume      = "dumps"
        destination = "/dumps"
      }
    }
  }
}
