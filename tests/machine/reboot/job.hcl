# Batch work without a second attempt, which notes its steps. `inside` puts in a driver, and keeps `image` only for Docker.
job "DRIVER" {
  type = "batch"

  group "work" {
    restart {
      attempts = 0
      mode     = "fail"
    }

    task "main" {
      driver       = "DRIVER"
      kill_signal  = "SIGUSR1"
      kill_timeout = "20s"
      config {
        image   = "busybox:1"
        command = "/bin/sh"
        args = ["-c", <<-END
          exec >>$NOMAD_ALLOC_DIR/data/steps
          trap 'echo signal; exit 0' USR1
          trap 'echo SIGTERM; exit 0' TERM
          echo start:$(cat /proc/self/oom_score_adj)
          while :; do sleep 3600 & wait; done
        END
        ]
      }
      # The word comes from a mount, which systemd must not have taken away yet.
      template {
        data        = "pre_stop\n"
        destination = "secrets/word"
      }
      pre_stop {
        command = "/bin/sh"
        args    = ["-c", "sleep 10; cat $NOMAD_SECRETS_DIR/word >>$NOMAD_ALLOC_DIR/data/steps"]
        timeout = "30s"
      }
      resources { memory = 64 }
    }

    # Only its kill_timeout ends it.
    task "sidecar" {
      driver       = "DRIVER"
      kill_signal  = "SIGUSR1"
      kill_timeout = "20s"
      lifecycle {
        hook    = "prestart"
        sidecar = true
      }
      config {
        image   = "busybox:1"
        command = "/bin/sh"
        args    = ["-c", "trap 'echo sidecar >>$NOMAD_ALLOC_DIR/data/steps' USR1; while :; do sleep 3600 & wait; done"]
      }
      resources { memory = 64 }
    }
  }
}
