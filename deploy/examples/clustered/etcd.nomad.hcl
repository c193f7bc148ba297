# etcd publishes its image outside Docker Hub. Take the full name from etcd's release notes.
variable "image" { default = "etcd:v3.5.21" }
variable "snapshot_count" { default = 10000 }

job "etcd" {
  group "member" {
    count = 3
    constraint { distinct_hosts = true }
    # A member stays with its data, never runs twice, and is stopped only while the others serve.
    protected = true
    disconnect { replace = false }
    volume "data" {
      create    = true
      per_alloc = true
    }
    update { auto_revert = true }
    shutdown_delay = "1s"

    # A short name gives no port, so these are fixed.
    network {
      mode = "bridge"
      port "client" { static = 2379 }
      port "peer" { static = 2380 }
    }
    # The members find each other as etcd-0, etcd-1 and etcd-2.
    service {
      name = "etcd-${NOMAD_ALLOC_INDEX}"
      port = "client"
      # It passes only while the member is part of a quorum.
      check {
        type     = "http"
        path     = "/health"
        interval = "5s"
        timeout  = "4s"
      }
    }

    task "etcd" {
      driver = "docker"
      config {
        image   = var.image
        command = "etcd"
      }
      env {
        ETCD_NAME                        = "etcd-${NOMAD_ALLOC_INDEX}"
        ETCD_DATA_DIR                    = "/data/etcd"
        ETCD_LISTEN_CLIENT_URLS          = "http://0.0.0.0:2379"
        ETCD_LISTEN_PEER_URLS            = "http://0.0.0.0:2380"
        ETCD_ADVERTISE_CLIENT_URLS       = "http://etcd-${NOMAD_ALLOC_INDEX}:2379"
        ETCD_INITIAL_ADVERTISE_PEER_URLS = "http://etcd-${NOMAD_ALLOC_INDEX}:2380"
        ETCD_INITIAL_CLUSTER             = "etcd-0=http://etcd-0:2380,etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380"
        ETCD_HEARTBEAT_INTERVAL          = 250
        ETCD_ELECTION_TIMEOUT            = 2500
        ETCD_SNAPSHOT_COUNT              = var.snapshot_count
      }
      # Members without data found a cluster only while this variable exists. Otherwise they join the others.
      template {
        data        = "ETCD_INITIAL_CLUSTER_STATE={{ if nomadVarExists `nomad/jobs/etcd` }}new{{ else }}existing{{ end }}"
        destination = "local/state.env"
        env         = true
        change_mode = "noop"
      }
      volume_mount {
        volume      = "data"
        destination = "/data"
      }
      # A leader hands over before it ends.
      kill_timeout = "20s"
      resources { memory = 256 }
    }
  }
}
