"""The keys that open what a node closes around its tasks."""

import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

from keys import CURL, trusting
from rig.machines import run
from rig.shape import PUBLIC
from rig.wait import eventually
from site_of_case import ALONE, Site, await_nodes, printed, run_job, start

# The script has this address in its own network, which has no route out.
METADATA = "169.254.169.254"


class Metadata(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(b"role\n")


def a_bridge_reaches_the_metadata_service_only_with_its_key(site: Site) -> None:
    run("ip", "address", "add", f"{METADATA}/32", "dev", "lo")
    server = site.clean_up.enter_context(HTTPServer((METADATA, 80), Metadata))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    site.clean_up.callback(server.shutdown)
    machine = site.machine()
    script = f"curl -q -s -m10 http://{METADATA}/; echo end; exec sleep 3600"
    for number, (key, expected) in enumerate([("", ""), ("client { allow_cloud_metadata = true }", "role\n")]):
        start(machine, ALONE + key)
        await_nodes(machine)
        run_job(machine, f"asks-{number}", script, Networks=[{"Mode": "bridge"}])
        assert printed(machine, f"asks-{number}") == expected
        assert machine.run(*CURL, f"http://{METADATA}/") == "role\n 200", "the machine itself still needs its role"


def a_trusted_network_reaches_a_private_port(site: Site) -> None:
    config = ALONE + 'client { network_interface = "eth1" }\n'
    machine = site.by_hand(config)
    await_nodes(machine)
    ports = [{"ReservedPorts": [{"Label": "db", "Value": 8081}]}]
    run_job(machine, "db", "exec busybox httpd -f -p 8081 -h /local", Networks=ports)

    def responds(address: str) -> bool:
        return run("sh", "-c", '"$@"; true', "sh", *CURL, "-m2", f"http://{address}:8081/").endswith(" 404")

    eventually("the port for a neighbour", lambda: responds(machine.private))
    assert not responds(machine.public)
    start(machine, config + trusting(PUBLIC.gateway))
    eventually("the port for a trusted visitor", lambda: responds(machine.public))


CASES = {
    f"tasks.{case.__name__}": case
    for case in [a_bridge_reaches_the_metadata_service_only_with_its_key, a_trusted_network_reaches_a_private_port]
}
