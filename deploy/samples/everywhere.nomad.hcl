# A job for the two regions of docker-compose.regions.yml. West is updated only after east is healthy.
job "everywhere" {
  multiregion {
    strategy {
      max_parallel = 1
    }

    region "east" {
      count = 1
    }

    region "west" {
      count = 2
    }
  }

  update {
    min_healthy_time = "5s"
  }

  group "greeters" {
    # Each region fills in its own count.
    count = 0

    task "hello" {
      driver = "raw_exec"

      config {
        command = "/bin/sh"
        args    = ["-c", "while true; do echo hello from $NOMAD_REGION; sleep 5; done"]
      }

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
