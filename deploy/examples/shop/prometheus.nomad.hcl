variable "alertmanager" {}

job "prometheus" {
  group "prometheus" {
    shutdown_delay = "1s"

    ephemeral_disk {
      size    = 2000
      sticky  = true
      migrate = true
    }
    network {
      port "http" { static = 9090 }
    }
    service {
      name = "prometheus"
      port = "http"
      check {
        type     = "http"
        path     = "/-/ready"
        interval = "5s"
        timeout  = "5s"
      }
    }

    task "prometheus" {
      driver = "docker"
      config {
        image = "prom/prometheus:v3.13.7"
        ports = ["http"]
        args  = ["--config.file=/local/prometheus.yml", "--storage.tsdb.path=/alloc/data", "--storage.tsdb.retention.size=1GB"]
      }
      resources { memory = 512 }
      identity { file = true }

      template {
        destination = "local/prometheus.yml"
        data        = <<-YAML
          rule_files: [alerts.yml]
          alerting:
            alertmanagers:
              - static_configs: [{ targets: ["${var.alertmanager}"] }]
          scrape_configs:
            - job_name: drover
              scrape_interval: 15s
              honor_labels: true # Keeps the label "job" of Drover's series.
              scheme: https
              tls_config: { ca_file: drover-ca.pem }
              authorization: { credentials_file: /secrets/nomad_token }
              metrics_path: /v1/metrics
              params: { format: [prometheus] }
              file_sd_configs: [{ files: [machines.yml] }]
        YAML
      }
      # Prometheus watches this file by itself.
      template {
        destination = "local/machines.yml"
        data        = "- targets: [{{ range nodes }}'{{ .Address }}:4646', {{ end }}]"
        change_mode = "noop"
      }
      template {
        destination = "local/drover-ca.pem"
        data        = file("drover-ca.pem")
      }
      # The rules have templates of their own, which are for Prometheus.
      template {
        destination    = "local/alerts.yml"
        data           = file("alerts.yml")
        left_delimiter = "<<<"
      }
    }
  }
}
