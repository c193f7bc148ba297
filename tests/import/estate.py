"""Fills a Nomad with what a team would have: namespaces, access control, variables, and jobs of every type."""

from concurrent.futures import ThreadPoolExecutor

from machine import Scheduler

NAMESPACES = ["default", "team", "team-b", "data"]
JOB = """job "%(id)s" {
  namespace = "%(namespace)s"
  %(job)s
  group "main" {
    %(group)s
    ephemeral_disk { size = 10 }
    task "main" {
      driver = "%(driver)s"
      config {
        %(config)s
      }
      %(task)s
      resources {
        cpu    = 20
        memory = 32
      }
      logs {
        disabled      = true
        max_files     = 1
        max_file_size = 1
      }
    }
  }
}
"""
SLEEP = 'command = "/bin/sleep"\nargs = ["3600"]'
SOON = 'update { min_healthy_time = "1s" }\n'
# Unless a group names a version, Nomad asks for a newer Consul than conda-forge has.
ANY_CONSUL = 'constraint {\nattribute = "${attr.consul.version}"\noperator = "semver"\nvalue = ">= 1.7.0"\n}\n'
# The task fails unless its job's variable has arrived.
READS_VARIABLE = """template {
  data        = "{{ with nomadVar (print \\"nomad/jobs/\\" (env \\"NOMAD_JOB_ID\\")) }}{{ .password }}{{ end }}"
  destination = "secrets/password"
}"""


def job(name: str, namespace: str = "default", **parts: str) -> str:
    defaults = {"job": "", "group": "", "task": "", "driver": "raw_exec", "config": SLEEP}
    return JOB % (defaults | parts | {"id": name, "namespace": namespace})


def numbered(number: int) -> tuple[str, str, str]:
    """The namespace, the id and the file of a job. Of 20 jobs, 6 run a task, and the others launch children."""
    namespace, name, place = NAMESPACES[number // 20 % 4], f"job-{number}", number % 20
    if place < 3:
        parts = {"group": SOON, "task": READS_VARIABLE}
    elif place == 3:
        parts = {"group": SOON + "count = 1\nscaling {\nmin = 0\nmax = 3\n}"}
    elif place == 4:
        parts = {"group": SOON + f'network {{\nport "a" {{ static = {3000 + number // 20} }}\n}}'}
    elif place == 5:
        parts = {"job": 'type = "system"', "group": SOON}
    elif place < 14:
        parts = {"job": 'type = "batch"\nperiodic {\ncrons = ["@yearly"]\nprohibit_overlap = true\n}'}
    else:
        parts = {"job": 'type = "batch"\nparameterized { meta_required = ["a"] }'}
    return namespace, name, job(name, namespace, **parts)


def fill(nomad: Scheduler, jobs: int, variables: int) -> str:
    """Returns the secret of a token that may read jobs through a role."""
    for name in NAMESPACES[1:]:
        nomad.call(f"/v1/namespace/{name}", {"Name": name, "Meta": {"owner": name}})
    nomad.call("/v1/node/pool/edge", {"Name": "edge"})
    nomad.call("/v1/operator/scheduler/configuration", {"SchedulerAlgorithm": "spread"})
    nomad.call("/v1/acl/policy/read", {"Name": "read", "Rules": 'namespace "*" { policy = "read" }'})
    nomad.call("/v1/acl/role", {"Name": "readers", "Policies": [{"Name": "read"}]})
    config = {"OIDCDiscoveryURL": "http://127.0.0.1:1", "OIDCClientID": "a", "OIDCClientSecret": "b"}
    method = {"Name": "sso", "Type": "OIDC", "TokenLocality": "local", "MaxTokenTTL": "1h", "Config": config}
    nomad.call("/v1/acl/auth-method", method)
    nomad.call("/v1/acl/binding-rule", {"AuthMethod": "sso", "BindType": "role", "BindName": "readers"})

    def variable(number: int) -> None:
        namespace, name, _ = numbered(number)
        path = f"nomad/jobs/{name}" if number < jobs else f"shared/{number}"
        nomad.call(f"/v1/var/{path}?namespace={namespace}", {"Items": {"password": f"secret {number} ü"}})

    def token(number: int) -> str:
        asked = {"Name": f"pipeline {number}", "Type": "client", "Roles": [{"Name": "readers"}]}
        return nomad.call("/v1/acl/token", asked | {"ExpirationTTL": "8h" if number % 2 else ""})["SecretID"]

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(variable, range(variables)))
        list(pool.map(lambda number: nomad.run(numbered(number)[2]), range(jobs)))
        return list(pool.map(token, range(variables // 20)))[0]
