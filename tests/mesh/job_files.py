"""Job files with sidecars."""

from __future__ import annotations

import sys
from collections.abc import Sequence

from basics import (
    APP_PORT,
    UPSTREAM,
)


def service(
    name: str,
    upstreams: Sequence[str] = (),
    port: str = str(APP_PORT),
    more: str = "",
    proxy: str = "",
    sidecar: str = "",
    connect: str = "",
    first: int = UPSTREAM,
) -> str:
    """A service with a sidecar. Its upstreams get the ports from `first` on."""
    ups = "".join(
        f'upstreams {{\n destination_name = "{up}"\n local_bind_port = {first + i}\n}}\n'
        for i, up in enumerate(upstreams)
    )
    inner = f"proxy {{\n{ups}{proxy}\n}}" if ups or proxy else ""
    label = f'port = "{port}"' if port else ""
    return (
        f'service {{\n name = "{name}"\n {label}\n {more}\n connect {{\n sidecar_service {{\n'
        f'{sidecar}\n{inner}\n}}\n{connect}\n}}\n}}\n'
    )


def task(name: str = "app", role: str = "serve", more: str = "", **env: str) -> str:
    variables = "".join(f' {key} = "{value}"\n' for key, value in {"V": "1", **env}.items())
    return f"""task "{name}" {{
 driver = "raw_exec"
 config {{
  command = "{sys.executable}"
  args = ["-I", "-S", "@DIR@/app.py", "@DIR@", "{role}"]
 }}
 env {{\n{variables}}}
 resources {{
  cpu = 20
  memory = 96
 }}
 {more}
}}
"""


def job(
    name: str,
    services: str,
    on: str = "",
    count: int = 1,
    tasks: str = "",
    ports: str = "",
    top: str = "",
    group: str = "",
    mode: str = "bridge",
) -> str:
    """A job with one group. Without `on`, its allocations are spread over the nodes."""
    where = (
        f'constraint {{\n attribute = "${{node.unique.name}}"\n value = "{on}"\n}}'
        if on
        else 'spread {\n attribute = "${node.unique.name}"\n}'
    )
    update = "" if "batch" in top else 'update {\n min_healthy_time = "2s"\n}\nmigrate {\n min_healthy_time = "2s"\n}'
    return f"""job "{name}" {{
{top}
group "g" {{
count = {count}
{where}
{update}
ephemeral_disk {{ size = 150 }}
network {{\n mode = "{mode}"\n{ports}\n}}
{group}
{services}
{tasks or task()}
}}
}}
"""


EXPOSED = (
    'check {\n name = "alive"\n type = "http"\n path = "/health"\n interval = "1s"\n timeout = "5s"\n expose = true\n}'
)
# Passes once the task listens, unless a case has marked it as sick.
SCRIPT = """check {
 name = "well"
 type = "script"
 task = "app"
 command = "/bin/sh"
 args = ["-c", "test -e @DIR@/${NOMAD_ALLOC_ID}.json -a ! -e @DIR@/${NOMAD_ALLOC_ID}.sick || exit 2"]
 interval = "1s"
 timeout = "5s"
}"""
