"""A service in the mesh listens on all addresses of its bridge. Only its proxy and its checks may reach it there."""

from cluster import IMAGE, Cluster, await_page, is_closed
from rig.machines import Failed
from rig.wait import eventually

PORTS = (5432, 5433, 8000)
JOB = """
job "db" {
  group "db" {
    update { min_healthy_time = "1s" }
    network {
      mode = "bridge"
      port "admin" { to = 8000 }
    }
    service {
      name = "db"
      port = "%(port)d"
      connect {
        sidecar_service {}
      }
      check {
        type         = "http"
        path         = "/"
        address_mode = "alloc"
        interval     = "1s"
        timeout      = "1s"
      }
    }
    task "db" {
      driver      = "%(driver)s"
      kill_signal = "SIGKILL"
      config {
        %(image)s
        command = "busybox"
        args    = ["sh", "-c", "cd /local; echo -n db >index.html; %(serve)s; exec busybox sleep 3600"]
      }
    }
  }
}
"""


def await_closed(cluster: Cluster, closed: list[int]) -> None:
    """Waits until just these ports are closed, both to a task on the same bridge and to the machine."""
    (host,) = cluster.members
    (alloc,) = [one for one in host.get("/v1/job/db/allocations") if one["DesiredStatus"] == "run"]
    own = host.get(f"/v1/allocation/{alloc['ID']}")["NetworkStatus"]["Address"]

    def is_closed_to_the_neighbour(port: int) -> bool:
        try:
            return cluster.call_from("web", f"{own}:{port}") != "db"
        except Failed:
            return True

    eventually(f"only {closed} closed", lambda: list(filter(is_closed_to_the_neighbour, PORTS)) == closed)
    assert [port for port in PORTS if is_closed(f"{own}:{port}", host)] == closed


def only_a_published_port_is_reached_around_the_mesh(cluster: Cluster) -> None:
    (host,) = cluster.form(1)
    image = "" if cluster.driver == "exec" else f'image = "{IMAGE}"'
    serve = "; ".join(f"busybox httpd -p {port}" for port in PORTS)
    cluster.web("web", host, 8080, mode="bridge")
    await_page("web", f"{host.private}:8080")
    # Each run ends well only if the check passes.
    for port, closed in ((5432, [5432]), (5433, [5433]), (8000, [])):
        values = {"port": port, "driver": cluster.driver, "image": image, "serve": serve}
        cluster.drover("job", "run", "-", stdin=JOB % values)
        await_closed(cluster, closed)


CASES = {only_a_published_port_is_reached_around_the_mesh: ["no-engine", "docker"]}
