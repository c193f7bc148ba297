"""Disks fill up, fail or are missing, and files vanish."""

from rig.host import DATA
from step import Place, accident

VOLUMES = f"{DATA}/host_volumes"


@accident(Place.DATABASE_HOST, Place.WEB_HOST)
def disk_fills_up(shop, host):
    # Both commands end with an error when no space is left.
    host.sh("! fallocate --length 9G /var/lib/ballast && ! head -c 200M /dev/zero >/var/lib/rest")
    yield
    host.sh("rm /var/lib/ballast /var/lib/rest")


@accident(Place.DATABASE_HOST, Place.WEB_HOST)
def file_system_fails(shop, host):
    host.fail_disk()
    yield
    host.cut_power()
    host.power_on()


@accident(Place.DATABASE_HOST)
def volume_is_mounted_late(shop, host):
    host.shut_down()
    host.boot()
    host.sh(f"mount -t tmpfs none {VOLUMES}")
    host.systemctl("start")
    yield
    assert not host.sh(f"find {VOLUMES} -name PG_VERSION"), "an empty database has started"
    host.sh(f"umount {VOLUMES}")


@accident(Place.WEB_HOST)
def log_files_are_deleted(shop, host):
    host.sh(f"rm {DATA}/alloc/*/alloc/logs/web.std*")
    yield
    assert "/orders" in host.sh(f"cat {DATA}/alloc/*/alloc/logs/web.stdout.*"), "later lines are not kept"
