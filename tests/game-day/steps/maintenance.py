"""The operator's planned work on machines, keys and certificates."""

import re

from monitor import targets_up
from rig.api import Api
from rig.images import load_prometheus
from rig.machines import run
from rig.wait import eventually
from second_site import ETCD, FILES, REDIS, SINGLE_JOBS
from shop import POSTGRES, TRAEFIK, WEB
from step import Place, chore


def reboot(shop, host):
    host.shut_down()
    host.power_on()
    await_return(shop, host)


def await_return(shop, host):
    shop.await_output(f"drover node status -address https://{host.private}:4646 -self", "Status = ready")
    shop.await_servers()


def releasing_command(warning, job):
    """The command with which a drain offers to let the job's allocation move without its data."""
    return re.findall(rf"(?s)\b{job}\.\w+\[\d\].*?`(drover volume claim delete .*?)`", warning)[0]


@chore(Place.WEB_HOST)
def drain_and_reboot(shop, host):
    shop.sh(f"drover node drain -enable -yes -keep-protected {host.name}")
    reboot(shop, host)
    shop.sh(f"drover node eligibility -enable {host.name}; drover operator rebalance -yes")


@chore(Place.WEB_HOST)
def reboot_without_a_drain(shop, host):
    reboot(shop, host)


@chore(Place.DATABASE_HOST)
def reboot_the_database(shop, host):
    with shop.restarting_the_queue(), shop.restarting_the_database():
        reboot(shop, host)
    log = shop.sh("drover alloc logs -stderr -job -group db -task postgres shop")
    assert re.findall("database system was (shut down|interrupted)", log)[-1] == "shut down"


@chore()
def replace_the_binary(shop):
    def oldest_processes():
        tasks = (POSTGRES, TRAEFIK, WEB, ETCD, REDIS, FILES)
        return [host.task_processes(task)[:1] for host in shop.members for task in tasks]

    before = oldest_processes()
    run("sh", "-ec", 'cp "$0" "$0.new"; mv "$0.new" "$0"', shop.members[0].binary)
    for host in shop.members:
        host.systemctl("restart")
        shop.await_output(f"drover node status -address https://{host.private}:4646 -self", "Status = ready")
        shop.await_servers()
    assert oldest_processes() == before, "a task has restarted"


@chore()
def add_and_remove_a_node(shop):
    host = shop.new_host()
    shop.join(host, "node")
    shop.await_serving()
    shop.publish(shop.members)
    shop.sh("drover job scale shop web 4; drover job wait shop")
    assert host.task_processes(WEB), "the new node has got no work"
    shop.remove(host)
    shop.sh("drover job scale shop web 2")


@chore()
def replace_a_server(shop):
    old = shop.host_without_single_data()
    new = shop.new_host()
    shop.join(new, "both")
    shop.await_output("drover operator raft list-peers", rf"{new.private}:4647 \w+ true")
    shop.await_serving()
    volume = shop.second.member_volume(old)
    shop.second.take_leadership_from(old)
    warning = shop.sh(f"drover node drain -enable -yes -detach {old.name} 2>&1")
    shop.second.renew_membership(old)
    shop.sh(releasing_command(warning, "etcd"), "y\n")
    shop.second.member_has_moved(old, new)
    shop.sh(f"drover volume delete -y -type host {volume['ID']}")
    shop.remove(old)


@chore()
def move_a_server_to_another_address(shop):
    """Follows the manual, and then moves back. The context has the server's address as the one that the user gave."""
    host = shop.web_host()
    shop.sh(f"drover context refresh -address {host.private}")
    # The proxy stays with the protected member, and its connections to other machines die with the address.
    shop.publish([member for member in shop.members if member is not host])
    shop.second.take_leadership_from(host)
    shop.sh(f"drover node drain -enable -yes -keep-protected {host.name}")
    for address in (f"10.0.0.{host.number + 100}", host.private):
        former, host.private = host.private, address
        host.sh(f"ip address del {former}/24 dev eth1; ip address add {address}/24 dev eth1")
        host.sh(rf"sed -i 's/{former}\b/{address}/g' /etc/drover/agent.hcl")
        host.systemctl("restart")
        shop.monitor.watch([member.private for member in shop.members])
        shop.second.follow_addresses()
        shop.await_output("drover operator raft list-peers", rf"{address}:4647 \w+ true")
        shop.await_servers()
        shop.await_output("drover context refresh", f"{address}:4646")
        assert f"{former}:4646" not in shop.sh("drover context list"), "the context keeps the former address"
    shop.sh(f"drover node eligibility -enable {host.name}; drover operator rebalance -yes")
    shop.await_serving()
    shop.publish(shop.members)


@chore()
def move_the_database(shop):
    """The second site's single instances go along. The machine's member stays."""
    source, target = shop.database_host(), shop.web_host()
    jobs = ("shop", *SINGLE_JOBS)
    for job in jobs:
        prepared = f'type = "host"\nname = "data"\njob_id = "{job}"\nnode_id = "{shop.node(target)}"\n'
        shop.sh("drover volume create -", prepared)
    volumes = {job: [shop.volume_on(host, f"default/{job}/data") for host in (source, target)] for job in jobs}
    warning = shop.sh(f"drover node drain -enable -yes -detach {source.name} 2>&1")
    with shop.restarting_the_queue(), shop.restarting_the_database():
        shop.sh("".join(f"drover job stop {job}; " for job in jobs))
        shop.sh(f"drover node drain -enable -yes -keep-protected {source.name}")
        assert not any(map(source.task_processes, (POSTGRES, REDIS, FILES))), "the drain has not waited for the stops"
        for job, (old, new) in volumes.items():
            run("cp", "-aT", source.path(old["HostPath"]), target.path(new["HostPath"]))
            target.run("sync", "--file-system", new["HostPath"])
            shop.sh(releasing_command(warning, job), "y\n")
        shop.second.single_host = target
        shop.second.follow_addresses()
        for job in SINGLE_JOBS:
            shop.second.deploy(job, flags="-detach")
        shop.deploy()
        for old, _ in volumes.values():
            shop.sh(f"drover volume delete -y -type host {old['ID']}")
        shop.sh(f"drover node eligibility -enable {source.name}")
    assert shop.database_host() is target


@chore()
def hand_over_the_leadership(shop):
    successor = next(host for host in shop.members if host is not shop.leader())
    shop.sh(f"drover operator raft transfer-leadership -peer-address {successor.private}:4647")
    shop.release()


@chore()
def replace_the_cluster_ca(shop):
    shop.sh("drover cluster ca rotate")
    shop.release()
    shop.sh("drover context refresh; drover cluster ca show -pem >new.pem; mv new.pem drover-ca.pem")


@chore()
def replace_the_mesh_ca(shop):
    shop.sh("drover operator api -X PUT /v1/consul/v1/connect/ca/rotate")
    shop.release()


@chore()
def rotate_the_root_key(shop):
    shop.sh("drover operator root keyring rotate -full -now")
    shop.release()


@chore()
def renew_the_site_certificate(shop):
    def certificate():
        return shop.get("/v1/var/certs/shop_example_com?namespace=ingress")["Items"]["crt"]

    before = certificate()
    shop.sh("drover var put -force -namespace ingress orders/shop_example_com at=0")
    eventually("a new certificate", lambda: certificate() != before)


@chore(job="ingress-proxy")
def update_the_ingress(shop):
    for flags in ("-trusted-proxy 192.0.2.0/24", ""):
        shop.set_up_ingress(flags)
        shop.sh("drover job wait -namespace ingress ingress-proxy")


@chore()
def back_up_and_collect_garbage(shop):
    shop.sh("drover operator snapshot save -key-file backup.key now.snap; drover system gc")
    assert "opens it" in shop.sh("drover operator snapshot inspect -key-file backup.key now.snap; rm now.snap")


@chore(job="prometheus")
def run_prometheus(shop):
    if shop.driver == "docker":
        load_prometheus(shop.members, shop.scratch)
    shop.sh("drover acl policy apply -namespace default -job prometheus prometheus prometheus.policy.hcl")
    shop.sh("drover job run -var alertmanager=10.0.0.100:9093 prometheus.nomad.hcl")
    address = shop.await_output("drover service info prometheus", r"10\.0\.0\.\d+:9090")
    eventually("all its targets", lambda: targets_up(Api(f"http://{address}")) == len(shop.members))
    shop.sh("drover job stop -purge prometheus")
