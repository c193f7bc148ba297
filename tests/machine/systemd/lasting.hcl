# Batch work without a second attempt, which notes its steps. node.py fills in the words in capitals.
job "JOB" {
  type = "batch"
  constraint {
    attribute = "${node.unique.name}"
    value     = "NODE"
  }

  group "work" {
    restart {
      attempts = 0
      mode     = "fail"
    }
    reschedule { attempts = 0 }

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
          trap 'while [ -e $NOMAD_ALLOC_DIR/data/busy ]; do :; done' USR2
          echo start:$(cat /proc/self/oom_score_adj)
          while :; do sleep 3600 & wait; done
        END
        , "main-of-JOB"]
      }
      # The word comes from a mount, which systemd must not have taken away yet.
      template {
        data        = "pre_stop\n"
        destination = "secrets/word"
      }
      pre_stop {
        command = "/bin/sh"
        args    = ["-c", "sleep 10; cat $NOMAD_SECRETS_DIR/word >>$NOMAD_ALLOC_DIR/data/steps"]
        timeout = "3m"
      }
      # Asking Podman for output every second would take much of the emulated processor.
      logs { disabled = true }
      resources {
        cpu        = CPU
        memory     = 32
        memory_max = 64
      }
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
      logs { disabled = true }
      resources { memory = 64 }
    }
  }
}
