# It wants more memory than it may have.
job "hungry" {
  type = "batch"

  group "hungry" {
    restart {
      attempts = 0
      mode     = "fail"
    }
    reschedule {
      attempts  = 0
      unlimited = false
    }

    task "hungry" {
      driver = "exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "tail /dev/zero"]
      }
      resources {
        cpu    = 100
        memory = 20
      }
    }
  }
}
