"""Makes a stand-in for the official image of PostgreSQL from Debian's package postgresql.

Like that image, it has a shell, Debian's perl-base, PostgreSQL's binaries and `docker-entrypoint.sh`, and no curl.
"""

import io
import tarfile
from collections.abc import Sequence
from pathlib import Path

from . import images
from .machines import Machine, run

IMAGE = "postgres:17"
# What the official entry point does with the settings that the example uses.
ENTRYPOINT = b"""#!/bin/sh -e
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
    mkdir -p /var/run/postgresql
    chown -R postgres "$PGDATA" /var/run/postgresql
    chmod 700 "$PGDATA"
    exec /usr/bin/setpriv --reuid 999 --regid 999 --clear-groups "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
    echo "${POSTGRES_PASSWORD:?}" | initdb -U postgres --pwfile=/dev/stdin $POSTGRES_INITDB_ARGS
    echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
    echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
    sync -f "$PGDATA"
fi
exec "$@"
"""
ACCOUNTS = images.ACCOUNTS | {"etc/passwd": images.ACCOUNTS["etc/passwd"] + b"postgres:x:999:999::/:/bin/sh\n"}


def load_postgres(machines: Sequence[Machine], scratch: Path) -> None:
    bindir, libdir, sharedir = run("pg_config", "--bindir", "--pkglibdir", "--sharedir").split()
    binaries = [f"{bindir}/{name}" for name in ("postgres", "initdb", "psql", "pg_dump", "pg_isready")]
    binaries += ["/usr/bin/perl", "/usr/bin/setpriv"]
    root = images.archive(scratch / "postgres.tar", {path: path for path in binaries}, ACCOUNTS)
    data = [sharedir, f"{libdir}/plpgsql.so", f"{libdir}/dict_snowball.so", "/usr/share/zoneinfo/UTC"]
    with tarfile.open(root, "a", dereference=True) as tar:
        parents = {str(parent)[1:] for path in data for parent in Path(path).parents}
        for parent in sorted(parents - {"", *tar.getnames()}):
            tar.add(f"/{parent}", recursive=False)
        for path in [*data, *Path("/usr/lib").glob("*/perl-base")]:
            tar.add(path, filter=lambda entry: None if entry.name.endswith("/man") else entry)
        script = tarfile.TarInfo("bin/docker-entrypoint.sh")
        script.mode, script.size = 0o755, len(ENTRYPOINT)
        tar.addfile(script, io.BytesIO(ENTRYPOINT))
    changes = [
        'ENTRYPOINT ["docker-entrypoint.sh"]',
        'CMD ["postgres"]',
        f"ENV PATH={bindir}:/usr/bin:/bin PGDATA=/var/lib/postgresql/data",
    ]
    for machine in machines:
        machine.run("docker", "import", *(f"--change={change}" for change in changes), root, IMAGE)
    root.unlink()


def install_entrypoint(folder: Path, root: Path | None) -> dict[str, str]:
    """Gives `exec` tasks the image's entry point. Returns the variables that they must inherit from their agent.

    `root` has the machines' programs, unless those are the real machine's.
    """
    script = folder / "docker-entrypoint.sh"
    # Their user can write only to the task's own directories.
    script.write_bytes(ENTRYPOINT.replace(b'\nexec "$@"', b'\nexec "$@" -k "$PGHOST"'))
    script.chmod(0o755)
    bindir = (run("chroot", root, "pg_config", "--bindir") if root else run("pg_config", "--bindir")).strip()
    path = f"{folder}:{bindir}:/usr/sbin:/usr/bin:/sbin:/bin"
    return {"PATH": path, "PGDATA": "/var/lib/postgresql/data", "PGHOST": "/local"}
