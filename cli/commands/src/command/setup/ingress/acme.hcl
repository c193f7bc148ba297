# The one ACME client. All that it must remember is in variables.
job "ingress-acme" {
  namespace = "ingress"
  node_pool = "@node_pool@"

  constraint {
    attribute = "${attr.drover.feature_level}"
    operator  = ">="
    value     = "7"
  }

  group "acme" {
    shutdown_delay = "0s"

    update { min_healthy_time = "3s" }
    migrate { min_healthy_time = "3s" }

    network {
      mode = "bridge" # if docker
      port "challenge" {}
    }

    task "lego" {
      driver = "@driver@"
      user   = "nobody"

      config {
        image      = "@lego@" # if docker
        entrypoint = ["/bin/sh"] # if docker
        command    = "/bin/sh" # if exec
        args       = ["${NOMAD_TASK_DIR}/acme.sh"]
        cap_drop   = ["all"]
      }

      identity { file = true }
      meta { drover_api_port = "4646" } # if docker

      env {
        DIRECTORY = "@directory@"
        EMAIL     = "@email@"
        LEGO      = "lego" # if docker
        LISTEN    = ":${NOMAD_PORT_challenge}" # if docker
        LEGO      = "@lego@" # if exec
        LISTEN    = "${NOMAD_ADDR_challenge}" # if exec
      }

      resources {
        cpu     = 50
        memory  = 128
        secrets = 16
      }

      # This brings failed orders and refused hosts to "drover operator attention".
      service {
        name = "ingress-acme"
        check {
          name     = "hosts"
          type     = "script"
          command  = "/bin/sh"
          args     = ["${NOMAD_TASK_DIR}/acme.sh", "check"]
          interval = "10s"
          timeout  = "10s"
        }
      }

      template { # if ca
        destination = "local/ca.pem" # if ca
        data        = @ca@ # if ca
      } # if ca
 # if ca
      # Each line is "order HOST TIME", "remove VARIABLE TIME" or "fault TEXT".
      template {
        destination = "local/hosts"
        change_mode = "noop"
        data        = <<END
@hosts.tpl@
END
      }

      template {
        destination = "local/acme.sh"
        data        = <<END
@acme.sh@
END
      }
    }
  }
}
