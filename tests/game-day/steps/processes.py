"""A single process crashes, hangs or runs out of something."""

import signal
import time

from rig.host import send
from rig.wait import eventually
from shop import DB_SIDECAR, POSTGRES, TRAEFIK, WEB
from step import Place, accident

HOLD_PORT = """select undef, undef, undef, 0.01 until $held = IO::Socket::INET->new(
    LocalAddr => "$ARGV[0]:443", Listen => 1, ReuseAddr => 1); $held->accept while 1"""
DETACH = "setsid; close STDIN; close STDOUT; close STDERR;"
LEAK = "push @held, IO::Socket::INET->new('127.0.0.1:5432') for 1 .. 2500; sleep 600"


def frozen(host, pattern):
    processes = host.signal_task(pattern, signal.SIGSTOP)
    yield
    send(processes, signal.SIGCONT)


@accident(Place.DATABASE_HOST)
def database_crashes(shop, host):
    host.signal_task(POSTGRES, signal.SIGKILL)
    yield


@accident(Place.DATABASE_HOST)
def database_freezes(shop, host):
    yield from frozen(host, POSTGRES)


@accident(Place.DATABASE_HOST)
def sidecar_crashes(shop, host):
    host.signal_task(DB_SIDECAR, signal.SIGKILL)
    yield


@accident(Place.DATABASE_HOST)
def sidecar_freezes(shop, host):
    yield from frozen(host, DB_SIDECAR)


@accident(Place.DATABASE_HOST)
def agent_is_stopped_for_ten_minutes(shop, host):
    began = time.monotonic()
    host.systemctl("stop")
    # The agent's absence is the accident, so there is no condition to wait for.
    time.sleep(600)
    yield
    host.systemctl("start")
    shop.await_output(f"drover node status -address https://{host.private}:4646 -self", "Status = ready")
    shop.await_servers()
    shop.expect_no_failure(began)


@accident(Place.WEB_HOST)
def application_freezes(shop, host):
    yield from frozen(host, WEB)


@accident(Place.WEB_HOST, job="ingress-proxy")
def ingress_freezes(shop, host):
    yield from frozen(host, TRAEFIK)


@accident(Place.WEB_HOST, job="ingress-proxy")
def stray_process_takes_the_port(shop, host):
    host.sh(f"perl -MIO::Socket -e '{HOLD_PORT}' {host.public} >/dev/null 2>&1 & echo $! >/run/stray.pid")
    host.signal_task(TRAEFIK, signal.SIGKILL)
    yield
    host.sh("kill $(cat /run/stray.pid)")


@accident(Place.DATABASE_HOST, drivers=("docker",))
def docker_stops(shop, host):
    host.systemctl("stop", "docker")
    yield
    host.systemctl("start", "docker")


@accident()
def application_runs_out_of_memory(shop):
    grow = '"$SIG{USR1} = sub { push @all, 1 x 1e6 for 1 .. 900 };", "-e", file("app.pl")'
    shop.deploy(('file("app.pl")', grow))
    shop.web_host().signal_task(WEB, signal.SIGUSR1)
    shop.await_output("drover job allocs -json shop", "OOM")
    shop.await_output("drover operator attention -json", "out of memory")
    yield
    shop.deploy()
    shop.sh("drover job acknowledge shop")


@accident()
def query_runs_out_of_memory(shop):
    line = "drover alloc exec -job -group web -task web shop psql -v ON_ERROR_STOP=1"
    assert shop.attempt(line, "SELECT length(repeat('x', 900000000))").returncode, "the query has fitted"
    yield
    # A kill for memory stays listed for an hour.
    shop.await_output("drover operator attention -json", "out of memory")
    shop.sh("drover job acknowledge shop")


@accident()
def connections_leak(shop):
    inside = f"drover alloc exec -task web {shop.allocs('web')[0]['ID']}"
    leaker = shop.sh(f"{inside} perl -MIO::Socket -MPOSIX -", f"print($_), exit if $_ = fork; {DETACH} {LEAK}")
    yield
    shop.sh(f"{inside} sh -c 'kill {leaker}'")
    # The connections may have taken PostgreSQL over its memory.
    if "out of memory" in shop.sh("drover operator attention -json || true"):
        shop.sh("drover job acknowledge shop")


@accident()
def tasks_crash_without_a_quorum(shop):
    database = shop.database_host()
    others = [host for host in shop.members if host is not database]
    for host in others:
        host.systemctl("stop")
    before = database.signal_task(DB_SIDECAR, signal.SIGKILL)
    database.signal_task(TRAEFIK, signal.SIGKILL)
    eventually("a new sidecar", lambda: set(database.task_processes(DB_SIDECAR)) - set(before))
    shop.await_serving()
    yield
    for host in others:
        host.systemctl("start")


@accident(Place.OUTSIDE)
def sink_hangs(shop):
    shop.sink.is_awake.clear()
    yield
    shop.sink.is_awake.set()
