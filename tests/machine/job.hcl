# Two tasks that live for ever and note their starts. The second is a sidecar that has to start first, although it
# waits for a variable.
job "lasting" {
  type = "service"

  group "lasting" {
    restart {
      attempts = 0
      mode     = "fail"
    }

    task "isolated" {
      driver = "exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "cat /proc/sys/kernel/random/boot_id >> /alloc/data/isolated; exec sleep 100000"]
      }
      resources {
        cpu    = 100
        memory = 20
      }
    }

    task "plain" {
      driver = "raw_exec"
      lifecycle {
        hook    = "prestart"
        sidecar = true
      }
      template {
        data        = "{{ with nomadVar \"nomad/jobs/lasting\" }}{{ .word }}{{ end }}"
        destination = "secrets/word"
        change_mode = "noop"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "cat /proc/sys/kernel/random/boot_id >> $NOMAD_ALLOC_DIR/data/plain; exec sleep 100000"]
      }
      resources {
        cpu    = 100
        memory = 30
      }
    }
  }
}
