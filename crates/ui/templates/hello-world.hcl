job "hello-world" {
  group "greeters" {
    count = 2

    # A change starts one canary, and the others follow when you promote it.
    update {
      canary           = 1
      min_healthy_time = "2s"
    }

    task "greeter" {
      # Enabled in `drover demo` and `drover agent -dev`.
      driver = "raw_exec"

      config {
        command = "/bin/sh"
        args    = ["-c", "while true; do echo Hello, world; sleep 2; done"]
      }

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
