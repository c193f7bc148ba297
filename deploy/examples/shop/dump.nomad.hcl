variable "db_port" { default = 5432 }
# The shop's prefix in the service mesh, if its database is there.
variable "mesh" { default = "" }

job "dump" {
  type = "batch"
  periodic {
    crons            = ["30 3 * * *"]
    prohibit_overlap = true
  }

  group "dump" {
    max_run_duration = "2h"
    volume "dumps" { create = true }

    task "dump" {
      driver = "docker"
      secret "db" {
        provider = "nomad"
        path     = "nomad/jobs/shop"
      }
      env {
        PGHOST     = var.mesh == "" ? "db" : "127.0.0.1"
        PGPORT     = var.db_port
        PGDATABASE = "postgres"
        PGUSER     = "${secret.db.user}"
        PGPASSWORD = "${secret.db.password}"
      }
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

    # The rest is only for the mesh.
    dynamic "network" {
      for_each = compact([var.mesh])
      content { mode = "bridge" }
    }
    dynamic "service" {
      for_each = compact([var.mesh])
      content {
        name = "${var.mesh}-dump"
        connect {
          sidecar_service {
            proxy {
              upstreams {
                destination_name = "${var.mesh}-db"
                local_bind_port  = var.db_port
              }
            }
          }
        }
      }
    }
  }
}
