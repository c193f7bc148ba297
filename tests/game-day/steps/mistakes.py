"""An operator runs the wrong command, or changes the wrong file."""

import signal

from rig.host import DATA
from shop import WEB
from step import Place, accident


@accident()
def intention_is_deleted(shop):
    shop.sh("drover intention delete shop-web shop-db")
    yield
    shop.sh("drover intention create shop-web shop-db")


@accident()
def allow_list_forgets_the_shop(shop):
    flags = " ".join([f"-driver {shop.driver}", *shop.pebble.flags])
    refusal = shop.attempt(f"drover setup ingress -email ops@example.com -allow staging {flags}").stderr
    assert "offline: shop.example.com" in refusal, refusal
    yield


@accident()
def password_is_deleted(shop):
    shop.sh("drover var get -out json nomad/jobs/shop >password.json; drover var purge nomad/jobs/shop")
    shop.web_host().signal_task(WEB, signal.SIGKILL)
    yield
    shop.sh("drover var put -force -in json @password.json")


@accident()
def mesh_ca_is_distrusted(shop):
    shop.sh("drover operator api -X PUT '/v1/consul/v1/connect/ca/rotate?distrust=true'")
    yield


@accident()
def shop_is_purged_and_run_again(shop):
    shop.sh("drover job stop -purge shop")
    shop.deploy(flags="-detach")
    yield


@accident()
def all_nodes_are_drained(shop):
    database = shop.allocs("db")[0]["ID"]
    for host in shop.members:
        shop.sh(f"drover node drain -enable -yes -detach -deadline 20s {host.name}")
    yield
    assert shop.allocs("db")[0]["ID"] == database, "the protected database was stopped"
    for host in shop.members:
        shop.sh(f"drover node drain -disable -yes {host.name}")


@accident()
def old_backup_is_restored(shop):
    shop.sh("drover operator snapshot save -key-file backup.key old.snap; drover intention create report shop-db")
    shop.release()
    assert "report" in shop.sh("drover operator snapshot restore -dry-run -key-file backup.key old.snap")
    shop.sh("drover operator snapshot restore -key-file backup.key old.snap; rm old.snap")
    yield
    shop.deploy()


@accident()
def backup_key_is_overwritten(shop):
    key = shop.leader().path(f"{DATA}/cluster/backup.key")
    former = key.read_text()
    key.write_text(shop.sh("head -c 32 /dev/urandom | base64"))
    shop.await_output("drover operator attention", "backup .* key")
    yield
    key.write_text(former)
    shop.sh("drover operator snapshot save -key-file backup.key now.snap; rm now.snap")


@accident(Place.WEB_HOST)
def machine_is_renamed(shop, host):
    setting = host.path("/etc/drover/name.hcl")
    setting.write_text('name = "renamed"\n')
    host.systemctl("restart")
    yield
    setting.unlink()
    host.systemctl("restart")


@accident(Place.DATABASE_HOST)
def configuration_is_broken(shop, host):
    setting = host.path("/etc/drover/broken.hcl")
    setting.write_text("client {\n")
    host.systemctl("restart")
    yield
    setting.unlink()
    host.systemctl("start")


@accident(Place.WEB_HOST)
def certificate_is_overwritten(shop, host):
    other = next(member for member in shop.members if member is not host and member.is_on)
    for file in other.path(f"{DATA}/cluster").glob("*.pem"):
        if "PRIVATE KEY" not in file.read_text():
            host.path(f"{DATA}/cluster/{file.name}").write_text(file.read_text())
    host.systemctl("reload")
    yield


@accident(Place.DATABASE_HOST)
def second_agent_is_started(shop, host):
    assert host.sh("timeout 60 drover agent -config /etc/drover >&2 || echo $?") == "1\n"
    yield
