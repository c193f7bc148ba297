"""Three servers and their nodes, and what the cases check about them."""

import collections

from basics import Setup, Wrong, noise, now, sh, sleep, soon, spawn
from host import Host
from writer import Writer

PLUGINS = """plugin "docker" {
  config {
    enabled = false
    gc { image = false }
  }
}
plugin "raw_exec" {
  config {
    enabled = true
    no_cgroups = true
  }
}
"""
# The file that SLOW_DISK names holds the milliseconds that a sync takes longer; -1 holds every sync.
SLOW_DISK = r"""
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
static void wait_for_it(void) {
    for (;;) {
        char text[16] = {0};
        int file = open(getenv("SLOW_DISK"), O_RDONLY | O_CLOEXEC);
        if (file < 0) return;
        int millis = read(file, text, 15) > 0 ? atoi(text) : 0;
        close(file);
        usleep(millis < 0 ? 10000 : millis * 1000);
        if (millis >= 0) return;
    }
}
int fsync(int file) { wait_for_it(); return syscall(SYS_fsync, file); }
int fdatasync(int file) { wait_for_it(); return syscall(SYS_fdatasync, file); }
"""


class Net:
    def __init__(self, binary, folder):
        self.bin, self.dir = binary, folder
        self.names, self.notes, self.seen_down, self.node_ids = {}, [], set(), {}

    def note(self, text):
        self.notes.append(text)

    def build(self, servers=3, nodes=0, wired="", v6=False, disks=False, server_text="", advertise_names=False):
        """Makes the hosts. `wired` has "s" if servers are behind a forwarder, and "n" if nodes are."""
        self.v6, self.disks, self.server_text, self.advertise_names = v6, disks, server_text, advertise_names
        for name, text in (
            ("base.hcl", PLUGINS),
            ("hosts", ""),
            ("resolv.conf", "nameserver 127.0.0.1\n"),
            ("starts", ""),
        ):
            with open(self.dir + "/" + name, "w") as f:
                f.write(text)
        sh(f"mount --bind {self.dir}/hosts /etc/hosts; mount --bind {self.dir}/resolv.conf /etc/resolv.conf")
        sh(
            "ip -batch -",
            "link add hub type bridge mcast_snooping 0\nlink set hub up\n"
            "link add adm type bridge\naddr add 10.8.0.254/24 dev adm\nlink set adm up\n",
        )
        if disks:
            sh(f"cc -shared -fPIC -o {self.dir}/disk.so -x c -", SLOW_DISK)
        self.servers = [Host(self, "s%d" % (i + 1), i + 1, "s" in wired) for i in range(servers)]
        self.nodes = [Host(self, "n%d" % (i + 1), i + 11, "n" in wired) for i in range(nodes)]
        return self

    def form(self, blame=Setup, seconds=30, first="any"):
        """Starts three servers, and the nodes with one task each. Agents choose a server at random, so `first` can
        say which one they reach at their start: "leader", or "follower" for the first of `others(leader)`."""
        three, began = self.servers[:3], now()
        for server in three:
            server.start()

        def formed():
            leader = self.leader(0)
            voters = [s for s in leader.get("/v1/operator/raft/configuration")["Servers"] if s["Voter"]]
            return len(voters) == 3 and leader.put("first")[0] == 200

        if not soon(formed, seconds):
            raise blame("no cluster that takes a write after %d s (%s)" % (seconds, self.roles()))
        if not soon(lambda: all(s.has("first") for s in three), 10):
            raise blame(
                "%s never got the first write (%s)"
                % (", ".join(s.name for s in three if not s.has("first")), self.roles())
            )
        self.note("formed in %.1f s" % (now() - began))
        leader = self.leader()
        hidden = [] if first == "any" else self.others(leader if first == "leader" else self.others(leader)[0])

        def routes(verb):
            for node in self.nodes:
                for server in hidden:
                    sh(f"ip -n {node.name} route {verb} unreachable {server.ip}")

        routes("add")
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            if not soon(lambda node=node: self.statuses()[node.name] == "ready", 30):
                raise blame("%s did not become ready" % node.name)
            self.submit("on-" + node.name, node, "echo $NOMAD_ALLOC_ID >> %s/starts; exec sleep 600" % self.dir)
        for node in self.nodes:
            if not soon(lambda node=node: self.running("on-" + node.name), 20):
                raise blame("the task on %s did not start" % node.name)
        routes("del")
        if self.nodes:
            self.first_allocs = {node.name: self.running("on-" + node.name)["ID"] for node in self.nodes}
            spawn(self.watch_nodes)
        return self.leader()

    def roles(self):
        rafts = [(s.name, s.raft()) for s in self.servers if s.proc]
        return ", ".join(
            "%s %s in term %s at %s" % (name, r.get("state"), r.get("term"), r.get("last_log_index"))
            for name, r in rafts
        )

    def leader(self, seconds=10, among=None):
        def find():
            rafts = [(s.raft(), s) for s in among or self.servers]
            leaders = [(int(r["term"]), s.number, s) for r, s in rafts if r.get("state") == "Leader"]
            return leaders and max(leaders)[2]

        found = soon(find, seconds)
        if not found:
            raise Setup("no leader")
        return found

    def others(self, *hosts):
        return [s for s in self.servers if s.proc and s not in hosts]

    def term(self):
        return max(int(s.raft().get("term", 0)) for s in self.servers)

    def statuses(self):
        nodes = self.leader(0).get("/v1/nodes?stale", 2)
        self.node_ids.update({n["Name"]: n["ID"] for n in nodes})
        return {n["Name"]: n["Status"] for n in nodes}

    def watch_nodes(self):
        for _ in range(150):
            self.seen_down.update(name for name, status in (soon(self.statuses, 0) or {}).items() if status != "ready")
            sleep(1)

    def job(self, name, node, script="exec sleep 600", size=0):
        task = {
            "Name": "t",
            "Driver": "raw_exec",
            "Config": {"command": "/bin/sh", "args": ["-c", script]},
            "Resources": {"CPU": 20, "MemoryMB": 64},
            "LogConfig": {"MaxFiles": 2, "MaxFileSizeMB": 30},
        }
        if size:
            task["Templates"] = [{"DestPath": "local/data", "EmbeddedTmpl": noise(size)}]
        where = [{"LTarget": "${node.unique.name}", "Operand": "=", "RTarget": node.name if node else "none"}]
        return {
            "Job": {
                "ID": name,
                "Name": name,
                "Type": "service",
                "Datacenters": ["*"],
                "Constraints": where,
                "TaskGroups": [{"Name": "g", "Count": 1, "Tasks": [task]}],
            }
        }

    def submit(self, *args, **keys):
        status, answer = self.leader().ask("PUT", "/v1/jobs", self.job(*args, **keys), 15)
        if status != 200:
            raise Setup("a job was answered with %s %s" % (status, answer))

    def running(self, job):
        return next(
            (a for a in self.leader(0).get("/v1/job/%s/allocations" % job) if a["ClientStatus"] == "running"), None
        )

    def fill(self, count, size=40000, prefix="v"):
        leader = self.leader()
        for number in range(count):
            status, answer = leader.put("%s%d" % (prefix, number), size, 10)
            if status != 200:
                raise Wrong("write %d of %d kB was answered with %s %s" % (number + 1, size // 1000, status, answer))
        return "%s%d" % (prefix, count - 1)

    def within(self, seconds, what, test, more=lambda: ""):
        began = now()
        found = soon(test, seconds)
        if not found:
            raise Wrong("not within %d s: %s%s" % (seconds, what, more()))
        self.note("%s after %.1f s" % (what, now() - began))
        return found

    def writes(self, seconds, servers=None, what="every server takes a write"):
        left = list(servers or self.others())

        def test():
            left[:] = [s for s in left if s.put("again", timeout=2)[0] != 200]
            return not left

        self.within(
            seconds,
            what,
            test,
            lambda: "; %s says %s (%s)" % (left[0].name, left[0].put("again", timeout=7), self.roles()),
        )

    def steady(self, seconds, pause=3, servers=None, elections=0, failed=0, meanwhile=None):
        """Writes for that long; `elections` and `failed` are how many may happen, or None for any number."""
        term, writer = self.term(), Writer(servers or self.others())
        (meanwhile or sleep)(seconds)
        writer.stop()
        terms = self.term() - term
        text = "the term rose by %d in %d s; %s" % (terms, now() - writer.began, writer.text)
        if (
            writer.pause > pause
            or (elections is not None and terms > elections)
            or (failed is not None and writer.failed > failed)
        ):
            raise Wrong(text)
        self.note(text)

    def nodes_kept(self):
        """No node was down, and every first task still runs, started once."""
        for node in self.nodes:
            found = soon(lambda node=node: self.leader(0).get("/v1/node/" + self.node_ids[node.name]), 10) or {
                "Events": []
            }
            alloc = soon(lambda node=node: self.running("on-" + node.name), 2)
            fate = "its task was kept" if alloc and alloc["ID"] == self.first_allocs[node.name] else "its task was lost"
            if node.name in self.seen_down or any("heartbeat missed" in e["Message"] for e in found["Events"]):
                raise Wrong("%s was marked down, and %s" % (node.name, fate))
            if "lost" in fate:
                raise Wrong("%s stayed ready, but %s" % (node.name, fate))
        with open(self.dir + "/starts") as f:
            if len(f.readlines()) != len(self.nodes):
                raise Wrong("a task was started again")

    def nodes_work(self, seconds):
        for node in self.nodes:
            self.submit("later-" + node.name, node)
        self.within(
            seconds, "a new task runs", lambda: all(self.running("later-" + n.name) for n in self.nodes), self.fate
        )

    def fate(self):
        try:
            self.nodes_kept()
        except Wrong as wrong:
            return "; %s" % wrong
        return ""

    def forget(self, hosts):
        """Every TCP connection that these hosts have goes dead in both directions. New ones work."""
        dead = collections.defaultdict(set)
        by_ip = {h.ip: h for h in self.servers + self.nodes}
        for host in hosts:
            for line in sh(f"nsenter --net=/run/netns/{host.name} ss -Htn state established").splitlines():
                (here, mine), (there, theirs) = (
                    end.replace("[::ffff:", "").replace("]", "").rsplit(":", 1) for end in line.split()[2:4]
                )
                if here in by_ip and there in by_ip and here != there:
                    dead[here].add(f"ip saddr {there} tcp sport {theirs} tcp dport {mine}")
                    dead[there].add(f"ip saddr {here} tcp sport {mine} tcp dport {theirs}")
        if not dead:
            raise Setup("no connection to forget")
        for ip, matches in dead.items():
            by_ip[ip].drop(*matches)
