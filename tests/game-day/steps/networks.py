"""Firewalls, cables and the kernel's network settings."""

from rig.machines import run
from rig.sink import Sink
from step import Place, accident


def filtered(execute, rule):
    execute("iptables", "--insert", *rule.split())
    yield
    execute("iptables", "--delete", *rule.split())


@accident(Place.OUTSIDE)
def sink_is_down(shop):
    yield from filtered(run, f"INPUT -p tcp --dport {Sink.PORT} -j REJECT --reject-with tcp-reset")


@accident(Place.DATABASE_HOST)
def firewall_is_reloaded(shop, host):
    host.sh("for table in nat filter; do iptables -t $table -F; iptables -t $table -X; done")
    yield
    # Docker's rules are not Drover's to repair.
    if shop.driver == "docker":
        assert "systemctl restart docker" in (host.dir / "agent.log").read_text()
        host.systemctl("restart", "docker")


@accident(Place.DATABASE_HOST, Place.WEB_HOST)
def firewall_blocks_the_tasks_ports(shop, host):
    yield from filtered(host.run, "PREROUTING -t raw -i eth1 -p tcp --dport 20000:32000 -j DROP")


@accident(Place.DATABASE_HOST)
def forwarding_is_turned_off(shop, host):
    host.sh("echo 0 >/proc/sys/net/ipv4/ip_forward")
    yield
    host.sh("echo 1 >/proc/sys/net/ipv4/ip_forward")


@accident(Place.DATABASE_HOST, drivers=("exec",))
def bridge_is_deleted(shop, host):
    host.sh("ip link delete nomad")
    yield


@accident(drivers=("exec",))
def cni_plugins_are_removed(shop):
    host = shop.web_host()
    host.sh("mount -t tmpfs none /usr/lib/cni")
    shop.release(flags="-detach")
    yield [shop.node(host)]
    host.sh("umount /usr/lib/cni")
    shop.sh("drover job wait -timeout 4m shop")


@accident(Place.DATABASE_HOST, Place.WEB_HOST)
def private_network_fails(shop, host):
    run("ip", "link", "set", f"private{host.number}", "nomaster")
    yield
    run("ip", "link", "set", f"private{host.number}", "master", "private")
