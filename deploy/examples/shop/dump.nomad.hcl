variable "db_port" { default = 5432 }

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

    task "dump" {
      driver = "docker"
      secret "db" {
        provider = "nomad"
        path     = "nomad/jobs/shop"
      }
      env = { PGHOST = "db", PGPORT = var.db_port, PGDATABASE = "postgres", PGUSER = "${secret.db.user}", PGPASSWORD = "${secret.db.password}" }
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
