"""Whole machines lose their power, pause, or are copied and reinstalled."""

from rig.host import DATA
from rig.machines import run
from step import Place, accident


@accident(Place.DATABASE_HOST, Place.WEB_HOST)
def power_fails(shop, host):
    host.cut_power()
    yield
    host.power_on()


@accident()
def power_fails_everywhere(shop):
    for host in shop.members:
        host.cut_power()
    yield
    for host in shop.members:
        host.power_on()


@accident(Place.DATABASE_HOST, Place.WEB_HOST)
def machine_is_paused(shop, host):
    host.pause()
    yield
    host.resume()


@accident()
def database_machine_is_cloned(shop):
    original = shop.database_host()
    clone = shop.new_host()
    clone.cut_power()
    original.run("fsfreeze", "--freeze", "/var/lib")
    try:
        run("cp", original.dir / "disk", clone.dir / "disk")
    finally:
        original.run("fsfreeze", "--unfreeze", "/var/lib")
    settings = (original.dir / "config/agent.hcl").read_text()
    settings = settings.replace(original.private, clone.private).replace(original.public, clone.public)
    (clone.dir / "config/agent.hcl").write_text(settings)
    clone.boot()
    start = "! timeout 60 drover agent -config /etc/drover 2>&1"
    assert "is a copy" in clone.sh(start)
    node = shop.node(original)
    original.cut_power()
    assert "is a copy" in clone.sh(start), "the clone has taken over during the original's reboot"
    original.power_on()
    yield [node]
    clone.cut_power()


@accident()
def database_machine_is_reinstalled(shop):
    host = shop.database_host()
    former = shop.node(host)
    host.cut_power()
    host.boot()
    host.sh(f"find {DATA} -mindepth 1 -maxdepth 1 ! -name host_volumes -exec rm -r {{}} +; rm /etc/drover/agent.hcl")
    shop.members.remove(host)
    yield [former]
    shop.join(host, "both")
    shop.await_output("drover operator attention", "drover node reclaim")
    shop.sh(f"drover node reclaim -yes {host.name}; drover cluster remove {former}")
