variable "db_port" { default = 5432 }
# The shop's prefix in the service mesh, if its database is there.
variable "mesh" { default = "" }

job "migrate" {
  type = "batch"

  group "migrate" {
    # A failed migration waits for a person.
    restart { attempts = 0 }
    reschedule { attempts = 0 }

    task "psql" {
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
      config {
        image = "postgres:17"
        args  = ["psql", "-c", "ALTER TABLE orders ADD COLUMN IF NOT EXISTS placed timestamptz DEFAULT now()"]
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
        name = "${var.mesh}-migrate"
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
