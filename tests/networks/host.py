"""One machine in a network namespace. The cluster uses its `eth0`, which a case spoils; the test asks over `adm`."""

import collections
import fcntl
import json
import mmap
import os
import random
import select
import struct
from pathlib import Path

from basics import Setup, noise, now, sh
from rig.api import Api
from rig.process import Process


def tap(name):
    file = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(file, 0x400454CA, struct.pack("16sH", name.encode(), 0x1002))
    return file


def forward(host, hub, settings):
    """Carries frames between two taps with a delay, a rate behind a queue of 300 ms, and loss."""
    ways = {host: (hub, collections.deque()), hub: (host, collections.deque())}
    free = {host: 0, hub: 0}
    while True:
        due = [queue[0][0] for _, queue in ways.values() if queue]
        for source in select.select(list(ways), [], [], max(0, min(due) - now()) if due else None)[0]:
            delay, rate, loss_out, loss_in = struct.unpack("4d", settings[:32])
            for _ in range(64):
                try:
                    frame = os.read(source, 2048)
                except OSError:
                    break
                at = now()
                if frame[12:14] != b"\x08\x06" and random.random() < (loss_out if source == host else loss_in):
                    continue
                if rate:
                    if free[source] - at > 0.3:
                        continue
                    at = free[source] = max(at, free[source]) + len(frame) * 8 / rate
                ways[source][1].append((at + delay, frame))
        for target, queue in ways.values():
            while queue and queue[0][0] <= now():
                try:
                    os.write(target, queue.popleft()[1])
                except OSError:
                    pass


class Host:
    def __init__(self, net, name, number, wire):
        self.net, self.name, self.number, self.dir = net, name, number, "%s/%s" % (net.dir, name)
        self.adm, self.proc, self.server = "10.8.0.%d" % number, None, name[0] == "s"
        sh("ip netns add " + name)
        if wire:
            self.settings = mmap.mmap(-1, 32)
            ends = tap("t" + name), tap("v" + name)
            if not os.fork():
                try:
                    forward(*ends, self.settings)
                finally:
                    os._exit(1)
            sh(f"ip link set t{name} netns {name} name eth0")
        else:
            sh(f"ip link add v{name} type veth peer name eth0 netns {name}")
        sh(
            f"ip link set v{name} master hub up; ip link add a{name} type veth peer name adm netns {name}; "
            f"ip link set a{name} master adm up"
        )
        sh(
            f"ip -n {name} -batch -",
            f"link set lo up\nlink set eth0 up\nlink set adm up\naddr add {self.adm}/24 dev adm\n",
        )
        self.move(number)

    def move(self, number):
        """Gives the host this address, and lets its name follow."""
        self.ip = ("fd09::%d" if self.net.v6 else "10.9.0.%d") % number
        sh(
            f"ip -n {self.name} addr flush dev eth0 scope global; "
            f"ip -n {self.name} addr add {self.ip}/{'64 nodad' if self.net.v6 else 24} dev eth0"
        )
        self.net.names[self.name] = self.ip
        with open(self.net.dir + "/hosts", "w") as f:
            f.write(
                "127.0.0.1 localhost\n" + "".join("%s %s.test\n" % (ip, name) for name, ip in self.net.names.items())
            )

    def wire(self, delay_ms=0, mbit=0, loss_out=0, loss_in=0):
        """The delay applies in each direction."""
        self.settings[:32] = struct.pack("4d", delay_ms / 1000, mbit * 1e6, loss_out, loss_in)

    def rate(self, mbit):
        sh(f"tc -n {self.name} qdisc replace dev eth0 root tbf rate {mbit}mbit burst 64k latency 200ms")

    def drop(self, *matches):
        """What matches vanishes without a word when it arrives here. No matches mend the link."""
        rules = "".join('iifname "eth0" %s drop\n' % match for match in matches)
        sh(
            f"nsenter --net=/run/netns/{self.name} nft -f -",
            "flush ruleset\ntable inet cut {\nchain in {\ntype filter hook input priority 0;\n%s}\n}\n" % rules,
        )

    def deaf_to(self, *others):
        self.drop(*("ip saddr " + other.ip for other in others))

    def fills_queues(self):
        """Most systems send until a queue overflows. BBR, the default of some, keeps queues short and hides that."""
        sh(f"nsenter --net=/run/netns/{self.name} sh -c 'echo reno > /proc/sys/net/ipv4/tcp_congestion_control'")

    def disk(self, millis):
        with open(self.dir + ".next", "w") as f:
            f.write(str(millis))
        os.rename(self.dir + ".next", self.dir + ".disk")

    def sent(self):
        return json.loads(sh(f"ip -n {self.name} -s -j link show eth0"))[0]["stats64"]["tx"]["bytes"] / 1e6

    def start(self):
        net = self.net
        me = self.name + ".test" if net.advertise_names else "[%s]" % self.ip if net.v6 else self.ip
        text = f'name = "{self.name}"\ndata_dir = "{self.dir}"\n'
        text += f'addresses {{\n http = "{self.adm} {self.ip}"\n}}\n'
        text += f'advertise {{\n http = "{me}:4646"\n rpc = "{me}:4647"\n serf = "{me}:4648"\n}}\n'
        seeds = ["s%d.test" % (i + 1) for i in range(3)]
        if self.server:
            text += "server {\n enabled = true\n bootstrap_expect = 3\n %s\n %s\n" % (
                net.server_text,
                os.environ.get("SERVER", ""),
            )
            text += ' server_join {\n retry_join = %s\n retry_interval = "1s"\n }\n}\n' % json.dumps(seeds)
        else:
            text += 'client {\n enabled = true\n servers = %s\n network_interface = "eth0"\n' % json.dumps(
                [s + ":4647" for s in seeds]
            )
            text += " cpu_total_compute = 2000\n memory_total_mb = 2000\n gc_disk_usage_threshold = 100\n}\n"
        with open(self.dir + ".hcl", "w") as f:
            f.write(text)
        env = dict(os.environ)
        if net.disks and self.server:
            env.update(LD_PRELOAD=net.dir + "/disk.so", SLOW_DISK=self.dir + ".disk")
        configs = ["-config", net.dir + "/base.hcl", "-config", self.dir + ".hcl"]
        words = ["nsenter", "--net=/run/netns/" + self.name, net.bin, "agent", *configs]
        self.proc = Process(words, Path(self.dir + ".log"), env)

    def kill(self):
        self.proc.kill()
        self.proc = None

    def ask(self, method, path, body=None, timeout=5):
        """The status and the answer; status 0 if there was none. A long answer that is not JSON comes as bytes."""
        answer = Api("http://%s:4646" % self.adm).ask(method, path, body, timeout)
        try:
            return answer.status, json.loads(answer.data)
        except ValueError:
            return answer.status, answer.data if len(answer.data) > 2000 else answer.text.strip()

    def get(self, path, timeout=5):
        status, answer = self.ask("GET", path, None, timeout)
        if status != 200:
            raise Setup("%s answers GET %s with %s %s" % (self.name, path, status, answer))
        return answer

    def put(self, name, size=40, timeout=5):
        return self.ask("PUT", "/v1/var/" + name, {"Items": {"a": noise(size)}}, timeout)

    def has(self, name):
        return self.ask("GET", "/v1/var/%s?stale" % name, None, 2)[0] == 200

    def raft(self):
        status, answer = self.ask("GET", "/v1/agent/self", None, 2) if self.proc else (0, None)
        return answer["stats"].get("raft", {}) if status == 200 else {}
