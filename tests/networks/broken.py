"""Cases with cut links, changed addresses and slow disks."""

import http.client
import pathlib

from basics import Wrong, now, sleep


def cut_off(net, who, deaf, mute, node_on_it=True, follow=None):
    """A server hears no other server, or none hears it. The node reaches all three. The two others take writes, the
    node keeps its task, and the server comes back when the link does. `follow` is a stream that a user has open."""
    leader = net.build(nodes=1).form(first=who if node_on_it else "follower" if who == "leader" else "leader")
    cut = leader if who == "leader" else net.others(leader)[0]
    if follow:
        stream = http.client.HTTPConnection(cut.adm, 4646, timeout=80)
        stream.request("GET", follow % net.first_allocs["n1"])
        sleep(2)
    rest, began = net.others(cut), now()
    cut.deaf_to(*rest if deaf else ())
    for server in rest if mute else ():
        server.deaf_to(cut)
    net.writes(15, rest, "the two others take writes")
    net.steady(8, servers=rest)
    sleep(max(0, began + 42 - now())) if node_on_it else net.nodes_work(30)
    if net.fate():
        raise Wrong(
            "%.0f s after the cut%s, though it reaches all servers (%s)"
            % (now() - began, net.fate().replace(";", ""), net.roles())
        )
    for server in net.servers:
        server.drop()
    net.writes(20)
    if node_on_it:
        net.nodes_work(20)
    net.nodes_kept()


def half_cut(net):
    """A follower and the leader cannot reach each other; the third server and the node reach both."""
    leader = net.build(nodes=1).form(first="follower")
    cut, third = net.others(leader)
    cut.deaf_to(leader)
    leader.deaf_to(cut)
    sleep(4)
    net.steady(15, 5, [leader, third], elections=1, failed=None)
    net.nodes_work(30)
    net.nodes_kept()


def closed_port(net):
    """A firewall closes the leader's port, and lets its own calls pass. The others take over, and no node goes down."""
    leader = net.build(nodes=1).form(first="leader")
    leader.drop("tcp dport 4647")
    net.writes(20, net.others(leader), "the two others take writes")
    net.nodes_work(30)
    leader.drop()
    net.writes(20)
    net.nodes_kept()


def silent_after_a_hiccup(net):
    """A node's link pauses once, which makes it more patient. Then only its way to its own server falls silent."""
    leader = net.build(nodes=1, wired="n").form(first="follower")
    own, node = net.others(leader)[0], net.nodes[0]
    node.wire(0, 0, 1, 1)
    sleep(1.9)
    node.wire()
    sleep(6)
    node.deaf_to(own)
    own.deaf_to(node)
    sleep(18)
    net.nodes_kept()


def read_through_a_node(net):
    """A node passes a read on to the next server if its own is cut off from the others."""
    leader = net.build(nodes=1).form(first="follower")
    cut = net.others(leader)[0]
    cut.deaf_to(*net.others(cut))
    status, answer = net.nodes[0].ask("GET", "/v1/var/first", timeout=30)
    if status != 200:
        raise Wrong("a read through the node got %s %s" % (status, answer))


def flap(net, who, down, up, seconds=30):
    """One host's link comes and goes. The rest works, and no node goes down."""
    leader = net.build(nodes=1).form(first="follower" if who == "follower" else "leader")
    host = {"leader": leader, "follower": net.others(leader)[0], "node": net.nodes[0]}[who]
    rest = [h for h in net.servers + net.nodes if h is not host]

    def flapping(seconds):
        for _ in range(int(seconds // (down + up))):
            for cut, pause in ((True, down), (False, up)):
                host.deaf_to(*rest if cut else ())
                for other in rest:
                    other.deaf_to(*[host] if cut else ())
                sleep(pause)

    strict = {} if who != "leader" else {"elections": None, "failed": None}
    net.steady(seconds, 8 if who == "leader" else 3, net.others(host), meanwhile=flapping, **strict)
    net.writes(15)
    net.nodes_kept()


def forgetful(net, who):
    """A firewall forgets its connections. Work goes on within a minute, and no task is lost."""
    net.build(nodes=1).form()
    began = now()
    net.forget(net.nodes if who == "node" else net.servers)
    net.writes(40)
    net.nodes_work(max(5, 60 - (now() - began)))
    sleep(max(0, began + 15 - now()))
    net.nodes_kept()


def moved_servers(net, count, **keys):
    """Servers come back with their data and name at another address."""
    leader = net.build(nodes=1, **keys).form()
    moved = [*net.others(leader), leader][:count]
    for server in moved:
        server.kill()
    for server in moved:
        server.move(server.number + 100)
    for server in moved:
        server.start()
    net.writes(30)
    net.leader().put("marker")
    net.within(15, "every server has a new write", lambda: all(s.has("marker") for s in net.servers))
    if count == 1:
        net.leader().kill()
        net.writes(15, what="writes work without the leader")
    net.nodes_work(30)
    net.nodes_kept()


def moved_node(net):
    """A node's address changes under its running agent, as with DHCP."""
    net.build(nodes=1).form()
    node = net.nodes[0]
    node.move(111)
    net.nodes_work(60)
    path = "/v1/client/fs/ls/%s?path=/" % net.running("later-n1")["ID"]
    net.within(15, "its files are read through every server", lambda: all(s.get(path) for s in net.servers))
    net.nodes_kept()


def ipv6_only(net):
    """The cluster's network has only IPv6."""
    leader = net.build(nodes=1, v6=True).form(Wrong)
    path = "/v1/client/fs/ls/%s?path=/" % net.first_allocs["n1"]
    net.within(10, "files are read through every server", lambda: all(s.get(path) for s in net.servers))
    leader.kill()
    net.writes(15, what="writes work without the old leader")
    net.nodes_work(30)


def slow_disks(net, millis):
    """Every sync takes that long. A cluster forms, keeps its leader, and replaces it when it is killed."""
    net.build(disks=True)
    for server in net.servers:
        server.disk(millis)
    net.form(Wrong, 25)
    net.steady(12)
    net.leader().kill()
    net.writes(15, what="writes work without the old leader")


def slow_follower(net, millis):
    """One slow disk disturbs nothing, and is enough for a majority when the other follower dies."""
    leader = net.build(disks=True).form()
    slow, fast = net.others(leader)
    slow.disk(millis)
    net.steady(8, servers=[leader, fast])
    fast.kill()
    net.writes(12, what="writes work without the fast follower")
    net.steady(8, 5)


def stalled_leader(net, seconds):
    """The leader's disk stalls. The two others take over, and no node goes down."""
    leader = net.build(nodes=1, disks=True).form(first="leader")
    leader.disk(-1)
    net.steady(seconds, 10, net.others(leader), elections=None, failed=None)
    leader.disk(0)
    net.writes(15)
    net.nodes_kept()


def wrong_mtu(net):
    """The leader's large packets vanish and its small ones pass. The others take over, and store a large write."""
    leader = net.build(nodes=1).form(first="follower")
    rest = net.others(leader)
    for server in rest:
        server.drop("ip saddr %s meta length > 1300" % leader.ip)
    net.within(30, "a large write is taken", lambda: rest[0].put("large", 20000, 8)[0] == 200, net.roles)
    net.writes(10, rest, "the two others take writes")
    net.nodes_kept()


def wrong_mtu_both_ways(net):
    """Large packets vanish between the leader and a follower. That is told before a large write fails."""
    leader = net.build(nodes=1).form(first="leader")
    follower = net.others(leader)[0]
    for here, there in (leader, follower), (follower, leader):
        here.drop("ip saddr %s meta length > 1300" % there.ip)
    net.within(90, "the MTU is named", lambda: "MTU" in str(leader.get("/v1/operator/attention")), net.roles)
    for server in leader, follower:
        server.drop()
    net.within(120, "the condition ends", lambda: "MTU" not in str(leader.get("/v1/operator/attention")), net.roles)


def migration_cut(net):
    """A disk migrates whole, although the link of the node that has it is cut for a while."""
    leader = net.build(nodes=2).form()
    source, target = net.nodes
    script = (
        "cd $NOMAD_ALLOC_DIR/data; test ${node.unique.name} = n2 || head -c 10000000 /dev/urandom > file; "
        "wc -c < file > %s/size-${node.unique.name}; exec sleep 600" % net.dir
    )

    def run_on(node):
        job = net.job("disk", node, script)
        job["Job"]["TaskGroups"][0]["EphemeralDisk"] = {"Sticky": True, "Migrate": True, "SizeMB": 300}
        leader.ask("PUT", "/v1/jobs", job)

    def size_on(node):
        return int(pathlib.Path(net.dir, "size-" + node.name).read_text())

    run_on(source)
    net.within(15, "the data is written", lambda: size_on(source))
    source.rate(10)
    before = source.sent()
    run_on(target)
    net.within(20, "the migration is under way", lambda: source.sent() - before > 2)
    source.deaf_to(*net.servers)
    sleep(7)
    source.drop()
    net.within(50, "the other node has all the data", lambda: size_on(target) == size_on(source))
