job "rare" {
  group "g" {
    service {
      connect {
        sidecar_task {
          resources {
            network { mbits = 5 }
            numa { affinity = "none" }
          }
        }
      }
    }
    task "t" {
      driver = "raw_exec"
      config { large = 9007199254740993 }
      logs { enabled = false }
    }
  }
}
