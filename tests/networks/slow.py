"""Cases with slow, far and lossy links."""

import concurrent.futures
import http.client
import pathlib
import signal

from basics import Setup, Wrong, now, sh, sleep, soon, spawn


def catch_up(net, mbit=0, rtt=0, count=100, size=40000):
    """A follower that missed some writes has them within 20 s."""
    leader = net.build(wired="s" if rtt else "").form()
    away = net.others(leader)[0]
    away.kill()
    last = net.fill(count, size)
    for server in net.servers:
        server.wire(rtt / 4, mbit) if rtt else server.rate(mbit)
    before = leader.sent()
    away.start()
    net.within(
        20,
        "the follower has the %.1f MB that it missed" % (count * size / 1e6),
        lambda: away.has(last),
        lambda: "; the leader has sent %.0f MB (%s)" % (leader.sent() - before, net.roles()),
    )


def newcomer(net, mbit, count):
    """An empty server that joins after the log was cut gets the snapshot, and the cluster takes writes meanwhile."""
    leader = net.build(servers=4, server_text="raft_snapshot_threshold = 64\n raft_trailing_logs = 16").form()
    last = net.fill(count)
    net.fill(150, 40, "small")
    leader.get("/v1/operator/snapshot", 20)
    for server in net.servers:
        server.rate(mbit)
    new, before = net.servers[3], leader.sent()

    def join(seconds):
        new.start()
        net.within(
            seconds,
            "the new server has the state",
            lambda: new.has(last) and new.has("small149"),
            lambda: "; the leader has sent %.0f MB (%s)" % (leader.sent() - before, net.roles()),
        )
        net.note("%.1f MB sent" % (leader.sent() - before))
        sleep(2)

    net.steady(35, 5, net.servers[:3], meanwhile=join)


def pausing_sender(net):
    """One snapshot is enough for a new server, although the leader takes newer ones and pauses while it sends it."""
    leader = net.build(servers=4, server_text="raft_snapshot_threshold = 32\n raft_trailing_logs = 4").form()
    net.fill(200)
    net.fill(70, 40, "before")
    new, before = net.servers[3], leader.sent()
    sh(f"tc qdisc replace dev v{new.name} root tbf rate 5mbit burst 64k latency 200ms")
    new.start()
    net.within(20, "the snapshot is under way", lambda: leader.sent() - before > 0.5)
    last = net.fill(70, 40, "meanwhile")
    for _ in range(3):
        sleep(1)
        leader.proc.signal(signal.SIGSTOP)
        sleep(1.15)
        leader.proc.signal(signal.SIGCONT)
    net.within(50, "the new server has the state", lambda: new.has(last))
    installed = pathlib.Path(new.dir + ".log").read_text().count("installed a snapshot")
    if installed != 1:
        raise Wrong("it has installed %d snapshots (%s)" % (installed, net.roles()))


def restore(net, mbit, count):
    """A backup is restored, every server has it, and writes go on."""
    leader = net.build().form()
    last = net.fill(count)
    backup = leader.get("/v1/operator/snapshot", 20)
    leader.ask("DELETE", "/v1/var/" + last)
    if not soon(lambda: not any(s.has(last) for s in net.servers), 10):
        raise Setup("a variable was not deleted")
    for server in net.servers:
        server.rate(mbit)
    began = now()
    status, answer = leader.ask("PUT", "/v1/operator/snapshot", backup, 35)
    said = "the restore of %.1f MB was answered with %s %s after %.0f s" % (
        len(backup) / 1e6,
        status,
        str(answer)[:120],
        now() - began,
    )
    if status != 200:
        works = soon(lambda: net.leader(0).put("again")[0] == 200, 10)
        raise Wrong("%s; %s (%s)" % (said, "writes work" if works else "no write works in the next 10 s", net.roles()))
    net.note(said)
    net.within(20, "every server has the backup", lambda: all(s.has(last) for s in net.servers))
    net.writes(10)


def big_job(net, size, mbit=0, rtt=0):
    """One large job is registered within 6 s and is not sent repeatedly, the leader stays, and small writes go on."""
    net.build(wired="s" if rtt else "")
    # The delay precedes the connections: BBR sizes its window by the shortest round trip of the last ten seconds.
    for server in net.servers:
        server.wire(rtt / 4, mbit) if rtt else server.rate(mbit)
    leader = net.form()
    sleep(1)
    term, began, before = net.term(), now(), leader.sent()
    status, answer = leader.ask("PUT", "/v1/jobs", net.job("big", None, size=size), 15)
    took = now() - began
    said = "the job of %d kB was answered with %s%s after %.1f s" % (
        size // 1000,
        status,
        "" if status == 200 else " " + str(answer)[:90],
        took,
    )
    works = soon(lambda: all(s.put("again", timeout=3)[0] == 200 for s in net.servers), 15)
    said += "; %s; the term rose by %d; the leader sent %.1f MB" % (
        "writes work %.0f s after it was sent" % (now() - began)
        if works
        else "small writes still fail %.0f s after it was sent" % (now() - began),
        net.term() - term,
        leader.sent() - before,
    )
    if status != 200 or took > 6 or not works or net.term() != term or leader.sent() - before > 10 * size / 1e6 + 1:
        raise Wrong(said)
    net.note(said)


def apart(net, rtt):
    """Servers this far apart form a cluster, keep their leader, and replace it when it is killed."""
    net.build(wired="s")
    for server in net.servers:
        server.wire(rtt / 4)
    net.form(Wrong, 20)
    net.steady(12)
    net.leader().kill()
    net.writes(15, what="writes work without the old leader")


def one_far(net, rtt):
    """A far follower keeps up, and makes a majority with the leader when the near one dies."""
    leader = net.build(wired="s").form()
    far, near = net.others(leader)
    far.wire(rtt / 2)
    net.steady(8, servers=[leader, near])
    leader.put("marker")
    net.within(5, "the far server has a write", lambda: far.has("marker"), lambda: " (%s)" % net.roles())
    near.kill()
    net.writes(12, what="writes work without the near follower")
    net.steady(6)


def lossy(net, percent, rtt=4, seconds=30):
    """With loss between the servers the leader stays, writes work and no node goes down."""
    net.build(nodes=1, wired="s").form()
    for server in net.servers:
        server.wire(rtt / 4, loss_out=percent / 100)
    net.steady(seconds, 5)
    net.nodes_kept()


def bad_node(net, rtt=200, mbit=2, loss=0.02):
    net.build(nodes=1, wired="n")
    if not loss:
        net.nodes[0].fills_queues()
    net.form()
    return net.nodes[0], lambda: net.nodes[0].wire(rtt / 2, mbit, loss, loss)


def talker(net):
    """An allocation with 20 MB of output."""
    net.submit("talker", net.nodes[0], "head -c 15000000 /dev/urandom | base64; exec sleep 600")
    alloc = soon(lambda: net.running("talker"), 20)
    if not alloc:
        raise Setup("the task did not start")
    sleep(3)
    return alloc["ID"]


def read_for(seconds, server, path, readers=1):
    """Reads for that long, and begins again after a break. Returns what to say, and whether the reads were whole."""
    end, got, broken = now() + seconds, [0], []

    def read():
        for _ in range(20):
            link = http.client.HTTPConnection(server.adm, 4646, timeout=seconds)
            try:
                link.request("GET", path)
                answer, size = link.getresponse(), 0
                while now() < end and answer.status == 200 and (data := answer.read1(65536)):
                    got[0], size = got[0] + len(data), size + len(data)
                why = "an early end" if answer.status == 200 else "%s %s" % (answer.status, answer.read(100))
            except (OSError, http.client.HTTPException) as error:
                why, size = type(error).__name__, 0
            link.close()
            if now() >= end:
                return
            if size < 20000000:
                broken.append("%s at %.0f s" % (why, now() - end + seconds))
                sleep(1)

    for _ in range(readers):
        spawn(read)
    sleep(seconds)
    return "%.1f MB read in %d s, %d reads broke off%s" % (
        got[0] / 1e6,
        seconds,
        len(broken),
        " (%s)" % ", ".join(broken[:3]) if broken else "",
    ), got[0] and not broken


def full_link(net, path, readers=1, seconds=35, **link):
    """Reading a large file through a server neither takes the node down nor breaks off."""
    node, spoil = bad_node(net, **link)
    path %= talker(net)
    spoil()
    said, whole = read_for(seconds, net.leader(), path, readers)
    if net.fate():
        raise Wrong(said + net.fate())
    if not whole:
        raise Wrong("the node stayed ready, but " + said)
    net.note(said)


def full_server_link(net, path, mbit, readers=1):
    """A large file that passes through the leader's link does not stop writes."""
    for server in net.build(nodes=1, wired="s").servers:
        server.fills_queues()
    leader = net.form(first="leader")
    path %= talker(net)
    leader.wire(2, mbit)
    net.steady(
        20, 3, [leader], meanwhile=lambda seconds: net.note(read_for(seconds, net.others(leader)[0], path, readers)[0])
    )
    net.nodes_kept()


def burst(net, mbit, count, size):
    """Many writes at once are all answered, and the leader stays."""
    leader = net.build().form()
    for server in net.servers:
        server.rate(mbit)
    term, began, before = net.term(), now(), leader.sent()
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        answers = list(pool.map(lambda n: leader.put("b%d" % n, size, 15), range(count)))
    bad = [a for a in answers if a[0] != 200]
    said = "%d of %d writes of %d kB failed in %.1f s%s; the term rose by %d; the leader sent %.0f MB" % (
        len(bad),
        count,
        size // 1000,
        now() - began,
        " [%s %s]" % bad[0] if bad else "",
        net.term() - term,
        leader.sent() - before,
    )
    if bad or net.term() != term:
        raise Wrong(said)
    net.note(said)
    net.writes(10)
    net.leader().put("marker")
    net.within(
        15,
        "every server has a later write",
        lambda: all(s.has("marker") for s in net.servers),
        lambda: "; the leader has sent %.0f MB (%s)" % (leader.sent() - before, net.roles()),
    )


def big_job_to_node(net, size, jobs=1, seconds=50, **link):
    """Large jobs reach a node on a bad link, which stays up."""
    node, spoil = bad_node(net, **link)
    spoil()
    began = now()
    for number in range(jobs):
        net.submit("big%d" % number, node, size=size)
    runs = soon(lambda: all(net.running("big%d" % n) for n in range(jobs)), seconds)
    said = "the large job %s after %.0f s" % ("runs" if runs else "does not run", now() - began)
    try:
        net.nodes_kept()
    except Wrong as wrong:
        raise Wrong("%s; %s" % (wrong, said)) from wrong
    if not runs:
        raise Wrong(said)
    net.note(said)
