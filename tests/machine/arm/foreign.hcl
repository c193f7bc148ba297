# A program and an image for the other machine's processor.
variable "driver" {
  type = string
}

job "foreign" {
  type = "batch"

  group "foreign" {
    restart {
      attempts = 0
      mode     = "fail"
    }
    reschedule {
      attempts  = 0
      unlimited = false
    }

    task "foreign" {
      driver = var.driver
      config {
        command = "/usr/bin/foreign"
        # IMAGE
      }
      resources {
        cpu    = 100
        memory = 32
      }
    }
  }
}
