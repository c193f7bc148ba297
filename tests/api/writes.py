"""Writes of every kind. Each object is named `team`, so that a route with any name in its path finds one."""

import objects


def writes(client, random):
    """Rows of method, path and body, in an order in which most succeed. `{KIND}` is the id of such an object."""
    text = str(random.random())
    said = {"Description": text}
    node = client.get("/v1/nodes")[:1]
    yield "PUT", "/v1/quota", {"Name": "team", "Limits": [{"Region": "global", "RegionLimit": {"CPU": 9000}}], **said}
    yield "PUT", "/v1/namespace", {"Name": "team", "Quota": "team", **said}
    yield "PUT", "/v1/node/pool/team", {"Name": "team", **said}
    yield "PUT", "/v1/var/team", {"Items": {"key": text}}
    yield "PUT", "/v1/acl/policy/team", objects.acl_policy("team") | said
    yield "PUT", "/v1/acl/role", {"Name": "team", "Policies": [{"Name": "team"}]}
    yield "PUT", "/v1/acl/token", {"Type": "client", "Roles": [{"Name": "team"}]}
    yield "PUT", "/v1/acl/auth-method", objects.auth_method("team")
    yield "PUT", "/v1/acl/binding-rule", objects.binding_rule("team")
    yield "PUT", "/v1/sentinel/policy/team", objects.sentinel_policy("team") | said
    yield "PUT", "/v1/volume/host/create", {"Volume": objects.host_volume("team")}
    yield "PUT", "/v1/volume/csi/team/create", {"Volumes": [objects.csi_volume("team")]}
    yield from job_writes(text)
    yield "PUT", "/v1/client/metadata", {"NodeID": node and node[0]["ID"], "Meta": {"key": text}}
    yield "PUT", "/v1/node/{node}/drain", {"DrainSpec": {"Deadline": -1, "IgnoreSystemJobs": True}}
    yield "PUT", "/v1/node/{node}/drain", {"MarkEligible": True}
    yield "PUT", "/v1/operator/scheduler/configuration", {"SchedulerAlgorithm": random.choice(["binpack", "spread"])}
    yield "PUT", "/v1/operator/keyring/rotate?full=true", None
    yield "DELETE", "/v1/job/{job}?purge=true", None
    yield "DELETE", "/v1/job/team", None
    yield "DELETE", "/v1/job/team?purge=true", None
    yield "PUT", "/v1/jobs", {"Job": objects.job("team", "batch", ParameterizedJob={})}
    yield "PUT", "/v1/system/reconcile/summaries", None
    yield "PUT", "/v1/system/gc", None
    for path in REMOVALS:
        yield "DELETE", path, None
    yield "PUT", "/v1/var/lock?lock-acquire", {"Namespace": "default", "Lock": {"TTL": "10s"}}
    yield "PUT", "/v1/node/{node}/purge", None


REMOVALS = [
    "/v1/job/team?purge=true",
    "/v1/job/queue",
    "/v1/var/team",
    "/v1/acl/role/{role}",
    "/v1/acl/token/{token}",
    "/v1/acl/policy/team",
    "/v1/acl/auth-method/team",
    "/v1/sentinel/policy/team",
    "/v1/volume/host/{volume}",
    "/v1/volume/csi/team/delete",
    "/v1/node/pool/team",
    "/v1/job/{job}?purge=true",
    "/v1/job/{job}?purge=true",
    "/v1/namespace/team",
    "/v1/quota/team",
]


def job_writes(text):
    def service(version, source):
        group = {
            "Update": {"Canary": 1, "HealthCheck": "manual"},
            "Scaling": {"Min": 0, "Max": 3},
            "Services": [{"Name": "team", "Provider": "nomad", "Tags": [version]}],
            "Volumes": {"data": {"Type": "host", "Source": "team", **objects.SHARED}},
        }
        task = {"Env": {"VERSION": version}, "Actions": [{"Name": version, "Command": "/bin/true"}]}
        return {"Job": objects.job("team", group=group, task=task), "Submission": {"Format": "hcl2", "Source": source}}

    healthy = {"DeploymentID": "{deployment}", "HealthyAllocationIDs": ["{alloc}"]}
    yield "PUT", "/v1/jobs", service("one", "first")
    yield "PUT", "/v1/jobs", service("one", text)
    yield "PUT", "/v1/deployment/allocation-health/{deployment}", healthy
    yield "PUT", "/v1/jobs", service("two", text)
    yield "PUT", "/v1/job/team/versions/old/tag", {"Version": 0}
    yield "PUT", "/v1/deployment/allocation-health/{deployment}", healthy
    yield "PUT", "/v1/deployment/promote/{deployment}", {"DeploymentID": "{deployment}", "All": True}
    yield "PUT", "/v1/job/team/stable", {"JobID": "team", "JobVersion": 0, "Stable": False}
    yield "DELETE", "/v1/job/team/versions/old/tag", None
    yield "PUT", "/v1/job/team/scale", {"Target": {"Group": "g"}, "Count": 2}
    yield "PUT", "/v1/deployment/fail/{deployment}", {"DeploymentID": "{deployment}"}
    yield "PUT", "/v1/allocation/{alloc}/stop", None
    yield "PUT", "/v1/job/team/revert", {"JobID": "team", "JobVersion": 0}
    yield "PUT", "/v1/jobs", {"Job": objects.job("queue", "batch", "nowhere", ParameterizedJob={"MaxRunning": 1})}
    for _ in range(3):
        yield "PUT", "/v1/job/queue/dispatch", {}
