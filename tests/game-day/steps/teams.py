"""Colleagues, staging, and other teams in the same cluster."""

from rig.wait import eventually
from second_site import MEMBER_MEGABYTES
from shop import JOB, POSTGRES
from step import accident, chore

STAGING = "staging.example.com"
PROXY_MEGABYTES = 256
SLEEP = "exec sleep 9999"
QUOTA = 'name = "small"\nlimit {\nregion = "global"\nregion_limit { memory = 500 }\n}'


def running_proxies(shop):
    allocs = shop.get("/v1/job/ingress-proxy/allocations?namespace=ingress")
    return {alloc["ID"] for alloc in allocs if (alloc["DesiredStatus"], alloc["ClientStatus"]) == ("run", "running")}


@chore()
def colleague_joins_and_leaves(shop):
    shop.sh("drover acl policy apply shop-team team.policy.hcl")
    accessor, secret = shop.sh("drover acl token create -policy shop-team -t '{{.AccessorID}} {{.SecretID}}'").split()
    shop.release(flags=f"-token {secret}")
    assert "Permission denied" in shop.attempt(f"drover var purge -token {secret} nomad/jobs/shop").stderr
    shop.sh(f"drover acl token delete {accessor}")
    shop.await_output(f"drover job status -token {secret} shop", "403")


@chore()
def run_staging(shop):
    shop.pebble.point(STAGING, shop.visitor.addresses)
    shop.sh("drover namespace apply staging")
    shop.set_up_ingress(f"-allow staging={STAGING}")
    shop.put_password("staging")
    shop.databases = 2
    shop.sh("drover intention create staging-web staging-db")
    shop.sh(f"drover job run -namespace staging -var host={STAGING} -var prefix=staging {JOB}")
    shop.await_serving(STAGING)
    assert {shop.visitor.page(host.public, STAGING, "/orders") for host in shop.members} == {""}
    shop.sh("drover job stop -purge -namespace staging shop; drover var purge -namespace staging nomad/jobs/shop")
    volume = shop.get("/v1/volumes?type=host&namespace=staging")[0]["ID"]
    eventually("a free volume", lambda: shop.sh(f"drover volume delete -y -type host -namespace staging {volume}"))
    eventually("one database", lambda: sum(len(host.task_processes(POSTGRES)) for host in shop.members) == 1)
    shop.databases = 1
    shop.sh("drover intention delete staging-web staging-db")


@chore(job="large")
def team_exceeds_its_quota(shop):
    shop.sh("drover quota apply -; drover namespace apply -quota small other", QUOTA)
    shop.run_script("large", SLEEP, task="resources { memory = 600 }")
    shop.await_output("drover job explain -namespace other large", "[Qq]uota")
    shop.sh("drover job stop -purge -namespace other large; drover namespace apply -quota '' other")


@accident()
def team_uses_the_same_names(shop):
    service = 'service {\nname = "%s"\ntags = ["https=shop.example.com"]\n}\n'
    shop.run_script("twin", SLEEP, task="".join(service % name for name in ("web", "db", "shop-db-sidecar-proxy")))
    shop.sh("drover job wait -namespace other twin")
    yield
    shop.sh("drover job stop -purge -namespace other twin")


@accident()
def team_floods_its_log(shop):
    script = f"for round in $(seq 30); do yes $(seq -s- 300) | head -n 3000; sleep 1; done; {SLEEP}"
    shop.run_script("flood", script, 'type = "system"', "logs {\nmax_files = 2\nmax_file_size = 1\n}")
    yield
    shop.sh("drover job stop -purge -namespace other flood")

    def reports_no_loss():
        return "lines were lost" not in shop.sh("drover operator attention || true")

    # The flood can outrun the sink. A node reports that for ten minutes, which is longer than the judge waits.
    eventually("the end of the reports of lost lines", reports_no_loss, 720)


@accident()
def team_takes_all_memory(shop):
    node = shop.get(f"/v1/node/{shop.node(shop.database_host())}")
    memory = node["NodeResources"]["Memory"]["MemoryMB"] - node["ReservedResources"]["Memory"]["MemoryMB"]
    # It fits beside a member of etcd, which is protected too.
    memory -= MEMBER_MEGABYTES
    database, proxies = shop.allocs("db")[0]["ID"], running_proxies(shop)
    hog = ("hog", SLEEP, 'type = "system"\npriority = 100')
    # The first version fits only in the place of a proxy, and the second beside it.
    shop.run_script(*hog, f"resources {{ memory = {memory - 100} }}")
    shop.await_output("drover operator attention", "hog other not placed")
    shop.run_script(*hog, f"resources {{ memory = {memory - 100 - PROXY_MEGABYTES} }}")
    shop.await_output("drover job allocs -namespace other hog", "run running")
    yield ["hog"]
    assert running_proxies(shop) == proxies, "a proxy was evicted"
    assert shop.allocs("db")[0]["ID"] == database, "the protected database was evicted"
    shop.sh("drover job stop -purge -namespace other hog")
