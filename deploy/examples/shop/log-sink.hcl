client {
  log_sink "archive" {
    protocol = "otlp-http"
    address  = "http://10.0.0.100:4318/v1/logs"
  }
}
