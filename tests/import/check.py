#!/usr/bin/env python3
"""Runs `import -check` on a Nomad that could switch, and again when its agents and jobs use a refused feature each.
Usage: check.py DROVER, with NOMAD_BIN set."""

import os
import subprocess
import sys

import estate
from machine import CONFIGURATION, Machine, Scheduler, isolate, machine
from rig.agent import Agent
from rig.wait import eventually


def template(text: str) -> str:
    return f'template {{\ndata = "{text}"\ndestination = "local/out"\n}}\n'


def constraint(attribute: str) -> str:
    return f'constraint {{\nattribute = "${{attr.{attribute}}}"\noperator = "is_set"\n}}\n'


# No node fits, so that Nomad starts nothing of these jobs.
NOWHERE = constraint("none")
BRIDGE = 'network {\nmode = "bridge"\nport "p" { to = 80 }\n}\n'
VOLUME = 'volume "v" {\ntype = "host"\nsource = "v"\n}\n'
MOUNT = 'volume_mount {\nvolume = "v"\ndestination = "/v"\npropagation_mode = "bidirectional"\n}\n'
# For each job, the words that the check must have for it, and its parts.
REFUSED = {
    "mesh": (
        "connect.gateway.mesh is not supported",
        {"group": BRIDGE + 'service {\nname = "a"\nport = "80"\nconnect {\ngateway {\nmesh {}\n}\n}\n}'},
    ),
    "ipv6": (
        '"alloc_ipv6" is not supported',
        {"group": BRIDGE + 'service {\nname = "a"\nport = "p"\nprovider = "nomad"\naddress_mode = "alloc_ipv6"\n}'},
    ),
    "jail": ('no driver "pot"', {"driver": "pot"}),
    "options": ('"os" is not supported', {"driver": "podman", "config": 'image = "a"\narch = "b"\nos = "c"'}),
    "archive": ("archives are not supported", {"driver": "podman", "config": 'image = "oci-archive:a.tar"'}),
    "partitions": ("function partitions", {"task": template("{{ partitions }}")}),
    "program": ("function plugin", {"task": template("{{ if false }}{{ plugin `a` }}{{ end }}")}),
    "random": ("function sprig_genCA", {"task": template("{{ sprig_genCA `a` 1 }}")}),
    "mercurial": ('"hg"', {"task": 'artifact { source = "hg::http://a:hidden@127.0.0.1:1/${node.class}" }'}),
    "shared": ("bidirectional", {"driver": "exec", "group": VOLUME, "task": MOUNT}),
    "cloud": ("no attribute platform.*", {"group": constraint("platform.aws.instance-type")}),
}
# The template's text is in no job, because an earlier task writes it.
WRITER = r"""task "writer" {
  driver = "raw_exec"
  lifecycle { hook = "prestart" }
  logs {
    max_files     = 1
    max_file_size = 1
  }
  config {
    command = "/bin/sh"
    args    = ["-c", "echo '{{ spew_sdump 1 }}' >${NOMAD_ALLOC_DIR}/in"]
  }
}"""
FROM_FILE = 'template {\nsource = "${NOMAD_ALLOC_DIR}/in"\ndestination = "local/out"\n}'
SECOND = """
name = "two"
data_dir = "%s/two"
ports { http = 4656 rpc = 4657 serf = 4658 }
client {
  enabled = true
  servers = ["127.0.0.1:4647"]
  server_join { retry_join = ["provider=elsewhere secret=hidden"] }
}
consul { address = "127.0.0.1:8500" auto_advertise = false client_auto_join = false }
plugin "docker" { config { tls { cert = "/a" } } }
server { upgrade_version = "1.0.0" }
ui { content_security_policy { img_src = ["'none'"] } }
"""
TLS = """tls {
  rpc       = true
  http      = %(http)s
  ca_file   = "%(dir)s/ca.pem"
  cert_file = "%(dir)s/own.pem"
  key_file  = "%(dir)s/own.key"
}
"""


def check(site: Machine, nomad: Scheduler, token: str, status: int) -> str:
    command = [site.drover, "import", "-check", "-from", nomad.address]
    done = subprocess.run(command, env={"DROVER_FROM_TOKEN": token}, capture_output=True, text=True)
    assert done.returncode == status, f"status {done.returncode}\n{done.stdout}{done.stderr}"
    assert "hidden" not in done.stdout + done.stderr, done.stdout
    return done.stdout


def assert_named(report: str, heading: str, subject: str, words: str) -> None:
    lines = report.partition(f"{heading}:\n")[2].partition("\n\n")[0].splitlines()
    assert any(subject in line and words in line for line in lines), f"{heading}: {subject}: {words}\n{report}"


def start_second(site: Machine) -> Agent:
    """A client agent, with the first agent's settings but for its server."""
    base = (site.dir / "nomad.hcl").read_text().replace("server { enabled = true bootstrap_expect = 1 }", "")
    files = [site.file("base.hcl", base), site.file("two.hcl", SECOND % site.dir)]
    words = [os.environ["NOMAD_BIN"], "agent", *(f"-config={file}" for file in files)]
    return site.programs.enter_context(Agent(words, "http://127.0.0.1:4656", site.dir / "two.log"))


def check_certificates(site: Machine) -> None:
    """Servers of their own, with TLS on the RPC port alone or on both."""
    kinds = [("P-256", "-sha256", 0), ("P-521", "-sha256", 2), ("P-256", "-sha512", 2), ("P-521", "-sha256", 1)]
    for number, (curve, digest, status) in enumerate(kinds):
        own, port, has_https = site.dir / f"tls{number}", 4700 + 10 * number, status == 1
        own.mkdir()
        new = f"openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:{curve} {digest}"
        signed = "-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:false -addext subjectAltName=IP:127.0.0.1"
        for name, more in (("ca", ""), ("own", signed)):
            words = f"{new} -subj /CN={name} -keyout {name}.key -out {name}.pem {more}".split()
            subprocess.run(words, cwd=own, check=True, capture_output=True)
        text = CONFIGURATION % {"dir": own, "client": "false"}
        text = text.replace("acl { enabled = true }", f"ports {{ http = {port} rpc = {port + 1} serf = {port + 2} }}")
        text += TLS % {"dir": own, "http": str(has_https).lower()}
        site.start(own.name, os.environ["NOMAD_BIN"], "agent", f"-config={site.file(f'{own.name}.hcl', text)}")
        eventually("a leader", lambda own=own: "leadership acquired" in own.with_suffix(".log").read_text())
        words = [site.drover, "import", "-check", f"-from=http{'s' * has_https}://127.0.0.1:{port}"]
        done = subprocess.run(words, env={"DROVER_FROM_CACERT": f"{own}/ca.pem"}, capture_output=True, text=True)
        told = done.stdout + done.stderr
        assert (done.returncode, "Drover refuses certificates" in told) == (status, status > 0), told
    print("the check named the certificates that Drover refuses")


def main() -> None:
    isolate("the check of a Nomad", "openssl")
    with machine(sys.argv[1]) as site:
        nomad = site.start_nomad()
        nomad.call("/v1/namespace/team", {"Name": "team"})
        nomad.run(estate.job("fine", group=NOWHERE, task=template("{{ range nodes }}{{ .Node }}{{ end }}")))
        print(check(site, nomad, nomad.token, 0))

        for name, (_, parts) in REFUSED.items():
            nomad.run(estate.job(name, "team", job=NOWHERE, **parts))
        nomad.call("/v1/acl/policy/read", {"Name": "read", "Rules": 'namespace "default" { policy = "read" }'})
        reader = nomad.call("/v1/acl/token", {"Type": "client", "Policies": ["read"]})["SecretID"]
        report = check(site, nomad, reader, 3)
        for subject in ("cluster", "nodes", "configurations"):
            assert_named(report, "Not read", subject, "management token")

        nomad.run(estate.job("file", group=WRITER, task=FROM_FILE))
        eventually("the task", lambda: any(one["TaskStates"]["main"]["State"] == "running" for one in nomad.running()))
        second = start_second(site)
        nomad.await_ready(nodes=2)
        report = check(site, nomad, nomad.token, 2)
        print(report)
        for name, (words, _) in REFUSED.items():
            assert_named(report, "Would not work", f'"{name}" in namespace "team"', words)
        assert_named(report, "Would not work", '"file"', "function spew_sdump")
        for words in ("provider=elsewhere", '"tls" is not supported', "server.upgrade_version"):
            assert_named(report, "Would not work", 'agent "two"', words)
        assert_named(report, "Good to know", 'agent "two"', "img_src has no effect")
        assert '"fine"' not in report and "Not read" not in report, report

        second.process.kill()
        assert_named(check(site, nomad, nomad.token, 2), "Not read", 'agent "two"', "drover config validate")
        print(f"the check named all {len(REFUSED) + 1} jobs, the agent's keys, and what it could not read")
        check_certificates(site)


if __name__ == "__main__":
    main()
