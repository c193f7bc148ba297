# It wants more memory than it may have, although the machine has swap. node.py fills in the words in capitals.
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
      driver = "DRIVER"
      config {
        image   = "busybox:1"
        command = "/bin/dd"
        args    = ["if=/dev/zero", "of=/dev/null", "bs=200M", "count=1"]
      }
      resources { memory = 32 }
    }
  }
}
