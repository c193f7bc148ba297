"""The job of a site, and the programs that serve its pages."""

import json
from collections.abc import Sequence
from typing import Any

# The page is the job's text. The check passes while /local/ok exists.
FILES = "cd /local; echo -n $TEXT >index.html; touch ok; exec busybox httpd -f -p 8080"
# It responds with the text and the status that `env` names, and writes the head of each request to /local/heads.
RECORDER = "exec busybox nc -ll -p 8080 -e /local/record"
RECORD = r"""#!/bin/sh
read -r method path _ || exit
head="$method $path"
while read -r line && [ ${#line} -gt 1 ]; do head="$head | $line"; done
status=200
if [ "$path" != /ok ]; then
    echo "$head" | tr -d '\r' >>/local/heads
    if [ "$method" = "$HANGS_UP_ON" ]; then exit; fi
    status=$STATUS
fi
printf 'HTTP/1.0 %s Any\r\nContent-Length: %s\r\n\r\n' "$status" ${#TEXT}
if [ "$method" != HEAD ]; then printf %s "$TEXT"; fi
"""
VISITOR = "#!/bin/sh\necho Content-Type: text/plain; echo; echo $HTTP_X_FORWARDED_FOR"
JOB = """
job "%(name)s" {
  namespace = "%(namespace)s"
  node_pool = "all"
  priority  = %(priority)d
  group "web" {
    count          = %(count)d
    shutdown_delay = "5s"
    update { min_healthy_time = "1s" }
    network {
      mode = "bridge"
      port "http" { %(port)s }
    }
    service {
      name = "%(service)s"
      port = "http"
      tags = %(tags)s
      %(more)s
      check {
        type     = "http"
        path     = "%(check)s"
        interval = "2s"
        timeout  = "10s"
      }
    }
    task "web" {
      driver      = "%(driver)s"
      kill_signal = "SIGKILL"
      config {
        %(image)s
        command = "busybox"
        args    = ["sh", "-c", %(serve)s]
      }
      env {
        TEXT = "%(text)s"
        %(env)s
      }
      template {
        destination = "local/cgi-bin/visitor"
        perms       = "755"
        data        = %(visitor)s
      }
      template {
        destination = "local/record"
        perms       = "755"
        data        = %(record)s
      }
      resources {
        cpu    = 20
        memory = %(memory)d
      }
    }
  }
}
"""


def job(name: str, driver: str, hosts: Sequence[str], **changes: Any) -> str:
    """Each host may have a path and options. The page is the job's name, unless `text` gives another."""
    values = {"name": name, "text": name, "service": "web", "namespace": "default", "count": 1, "priority": 50}
    values |= {"port": "to = 8080", "check": "/ok", "serve": FILES, "memory": 32, "more": "", "env": "", "tags": []}
    values |= {"driver": driver, "image": 'image = "busybox:1"' if driver == "docker" else ""} | changes
    texts = {"serve": values["serve"], "visitor": VISITOR, "record": RECORD}
    texts["tags"] = [*(f"https={host}" for host in hosts), *values["tags"]]
    return JOB % (values | {key: json.dumps(text).replace("${", "$${") for key, text in texts.items()})


def recorder(status: int = 200, hangs_up_on: str = "") -> dict[str, str]:
    """The changes for a site that records its requests."""
    return {"serve": RECORDER, "env": f'STATUS = "{status}"\nHANGS_UP_ON = "{hangs_up_on}"'}
