#!/usr/bin/env python3
"""run.py DROVER [CASE...]: three servers and their nodes on networks and disks that are not perfect.

All timers are the defaults. Each case runs in network, mount and PID namespaces of its own, which have no route out.
It needs root, ip, tc, ss, nft, /dev/net/tun, cc, mkfs.ext4 and loop devices.
Standard error gets the measurements.
JOBS=2 runs two cases at once. KEEP=1 keeps the logs. SERVER='raft_multiplier = 5' adds to every server's block.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import traceback
from functools import partial

import broken
import full_disk
import rig
import slow
from basics import Setup, Wrong, now, sleep, spawn
from net import Net

CAT = "/v1/client/fs/cat/%s?path=alloc/logs/t.stdout.0"
LOGS = "/v1/client/fs/logs/%s?task=t&type=stdout&origin=start&offset=0&plain=true"
FOLLOW = "/v1/client/fs/logs/%s?task=t&type=stdout&origin=start&offset=0&follow=true"
CASES = {
    "catch_up_100mbit": lambda net: slow.catch_up(net, 100),
    "catch_up_10mbit": lambda net: slow.catch_up(net, 10),
    "snapshot_10mbit": lambda net: slow.newcomer(net, 10, 150),
    "restore_10mbit": lambda net: slow.restore(net, 10, 100),
    "big_job_10mbit": lambda net: slow.big_job(net, 1000000, 10),
    "burst_100mbit": lambda net: slow.burst(net, 100, 60, 50000),
    "catch_up_5mbit_300ms": lambda net: slow.catch_up(net, 5, 300, count=60),
    "catch_up_small_entries": lambda net: slow.catch_up(net, 10, 150, count=3000, size=200),
    "snapshot_5mbit": lambda net: slow.newcomer(net, 5, 150),
    "snapshot_from_a_leader_that_pauses": slow.pausing_sender,
    "restore_5mbit": lambda net: slow.restore(net, 5, 100),
    "big_job_5mbit": lambda net: slow.big_job(net, 1000000, 5),
    "big_job_300ms": lambda net: slow.big_job(net, 1000000, 30, 300),
    "burst_10mbit": lambda net: slow.burst(net, 10, 60, 50000),
    "apart_300ms": lambda net: slow.apart(net, 300),
    "one_far_300ms": lambda net: slow.one_far(net, 300),
    "loss_5_150ms": lambda net: slow.lossy(net, 5, 150),
    "server_link_full_of_files": lambda net: slow.full_server_link(net, CAT, 5, readers=4),
    "node_link_full_of_files": lambda net: slow.full_link(net, CAT, readers=4, rtt=300, mbit=5, loss=0.05),
    "leader_cut_off_while_logs_are_followed": lambda net: broken.cut_off(net, "leader", True, True, follow=FOLLOW),
    "follower_mute": lambda net: broken.cut_off(net, "follower", False, True),
    "leader_flaps": lambda net: broken.flap(net, "leader", 3, 3, 24),
    "firewall_forgets_node": lambda net: broken.forgetful(net, "node"),
    "big_job_40ms": lambda net: slow.big_job(net, 300000, rtt=40),
    "apart_20ms": lambda net: slow.apart(net, 20),
    "apart_80ms": lambda net: slow.apart(net, 80),
    "apart_150ms": lambda net: slow.apart(net, 150),
    "one_far_150ms": lambda net: slow.one_far(net, 150),
    "loss_1": lambda net: slow.lossy(net, 1, seconds=20),
    "loss_5": lambda net: slow.lossy(net, 5),
    "server_link_full_of_logs": lambda net: slow.full_server_link(net, LOGS, 10),
    "node_link_full_of_logs": lambda net: slow.full_link(net, LOGS),
    "clean_node_link_full_of_logs": lambda net: slow.full_link(net, LOGS, rtt=20, mbit=2, loss=0),
    "node_link_big_job": lambda net: slow.big_job_to_node(net, 900000),
    "leader_deaf": lambda net: broken.cut_off(net, "leader", True, False, node_on_it=False),
    "leader_mute": lambda net: broken.cut_off(net, "leader", False, True, node_on_it=False),
    "leader_deaf_with_node": lambda net: broken.cut_off(net, "leader", True, False),
    "leader_port_closed": broken.closed_port,
    "node_silent_after_a_hiccup": broken.silent_after_a_hiccup,
    "read_through_a_node": broken.read_through_a_node,
    "follower_cut_from_leader": broken.half_cut,
    "follower_cut_off_while_logs_are_followed": lambda net: broken.cut_off(net, "follower", True, True, follow=FOLLOW),
    "follower_flaps": lambda net: broken.flap(net, "follower", 3, 3, 24),
    "node_flaps": lambda net: broken.flap(net, "node", 4, 4, 32),
    "firewall_forgets_all": lambda net: broken.forgetful(net, "all"),
    "leader_with_wrong_mtu": broken.wrong_mtu,
    "wrong_mtu_both_ways": broken.wrong_mtu_both_ways,
    "migration_through_a_cut": broken.migration_cut,
    "server_moves": lambda net: broken.moved_servers(net, 1),
    "all_servers_move": lambda net: broken.moved_servers(net, 3),
    "node_moves": broken.moved_node,
    "ipv6_only": broken.ipv6_only,
    "disks_30ms": lambda net: broken.slow_disks(net, 30),
    "disks_150ms": lambda net: broken.slow_disks(net, 150),
    "follower_disk_300ms": lambda net: broken.slow_follower(net, 300),
    "leader_disk_stalls": lambda net: broken.stalled_leader(net, 20),
    "leader_disk_stalls_40s": lambda net: broken.stalled_leader(net, 40),
    "leader_disk_full": lambda net: full_disk.fills_up(net, "leader"),
    "follower_disk_full": lambda net: full_disk.fills_up(net, "follower"),
}


def inside(case, binary, folder):
    net, stall = Net(binary, folder), [0]

    def watch():
        while True:
            before = now()
            sleep(0.02)
            stall[0] = max(stall[0], now() - before - 0.02)

    spawn(watch)
    try:
        case(net)
        verdict = ["ok", ""]
    except Wrong as wrong:
        verdict = ["FAIL", str(wrong)]
    except Setup as setup:
        verdict = ["FAIL", "did not get as far as the question: %s" % setup]
    except Exception:
        verdict = ["FAIL", "the test broke: " + " ".join(traceback.format_exc().split()[-40:])]
    net.note("load %.1f, longest stall %.0f ms" % (os.getloadavg()[0], stall[0] * 1000))
    print(json.dumps([*verdict, "; ".join(net.notes)]), flush=True)
    os._exit(0)


def outside(binary, name, clean_up):
    folder = tempfile.mkdtemp(prefix=name[:24] + "-")
    os.chmod(folder, 0o755)
    if not os.environ.get("KEEP"):
        clean_up.callback(shutil.rmtree, folder, ignore_errors=True)
    env = {
        k: v
        for k, v in os.environ.items()
        if not k.startswith(("NOMAD_", "DROVER_", "CONSUL_", "VAULT_")) and "proxy" not in k.lower()
    }
    args = [
        "unshare",
        "-n",
        "-m",
        "-p",
        "--fork",
        "--kill-child",
        "--mount-proc",
        "bash",
        "-c",
        'ip link set lo up && mkdir -p /run/netns && mount -t tmpfs t /run/netns && "$@"; exit $?',
        "-",
        sys.executable,
        "-B",
        os.path.abspath(sys.argv[0]),
        binary,
        name,
    ]
    try:
        with open(folder + "/verdict", "w+") as out:
            # This only ends a case that hangs. Each case has its own limits for what it measures.
            subprocess.run(args, env={**env, "NETWORKS_DIR": folder}, stdout=out, timeout=300)
            out.seek(0)
            verdict, seen, notes = json.loads(out.read())
    except (subprocess.TimeoutExpired, ValueError) as error:
        verdict, seen, notes = "FAIL", "no verdict (%s)" % type(error).__name__, ""
    if os.environ.get("KEEP"):
        notes += "; logs in " + folder
    sys.stderr.write("    (%s: %s)\n" % (name, notes))
    if verdict != "ok":
        raise rig.Failure(seen)


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__ + "\nCases: " + " ".join(CASES))
    binary = os.path.abspath(shutil.which(sys.argv[1]) or sys.argv[1])
    if "NETWORKS_DIR" in os.environ:
        inside(CASES[sys.argv[2]], binary, os.environ["NETWORKS_DIR"])
    cases = {name: partial(outside, binary, name) for name in CASES}
    rig.main(cases, sys.argv[2:], jobs=int(os.environ.get("JOBS", 1)))


if __name__ == "__main__":
    main()
