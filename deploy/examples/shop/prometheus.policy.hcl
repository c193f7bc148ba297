# Prometheus gets the series of what it may read.
namespace "*" { capabilities = ["read-job", "csi-read-volume"] }
quota { policy = "read" }
# Its template lists the nodes.
node { policy = "read" }
