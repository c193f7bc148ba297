"""A real rsyslog, and OTLP receivers from the protocol's published definitions, get a process's and a
container's lines.

Usage: receivers.py DROVER. It needs root, Docker, rsyslogd with its OpenSSL driver, and the packages of
requirements.txt.
"""

import json
import os
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import grpc
from opentelemetry.proto.collector.logs.v1 import logs_service_pb2 as logs
from opentelemetry.proto.collector.logs.v1 import logs_service_pb2_grpc as service
from rig.wait import eventually

DROVER, IMAGE = os.path.abspath(sys.argv[1]), f"drover-test-logs:{os.getpid()}"
seen: dict[str, list[dict[str, str]]] = {"http": [], "grpc": []}


def take(protocol: str, request: logs.ExportLogsServiceRequest, token: str) -> logs.ExportLogsServiceResponse:
    assert token == "Bearer secret"
    for resource in request.resource_logs:
        for record in resource.scope_logs[0].log_records:
            labels = {one.key: one.value.string_value for one in [*resource.resource.attributes, *record.attributes]}
            seen[protocol].append(labels | {"text": record.body.string_value})
    return logs.ExportLogsServiceResponse()


class Http(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        take("http", logs.ExportLogsServiceRequest.FromString(body), self.headers["authorization"])
        self.wfile.write(b"HTTP/1.0 200 OK\r\ncontent-length: 0\r\n\r\n")


class Grpc(service.LogsServiceServicer):
    def Export(self, request, context):
        return take("grpc", request, dict(context.invocation_metadata())["authorization"])


def free() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def sh(line: str) -> str:
    return subprocess.run(line, shell=True, check=True, text=True, stdout=subprocess.PIPE).stdout


def task(name: str, ship: bool = True, **config: str) -> dict:
    config = {"command": "/bin/busybox", "args": ["sh", "-c", "echo one; printf two >&2"], **config}
    driver = "docker" if "image" in config else "raw_exec"
    return {"Name": name, "Driver": driver, "Config": config, "LogConfig": {"Ship": ship}}


def is_whole(records: list[dict[str, str]]) -> bool:
    found = [(one["nomad.task"], one["log.iostream"], one["text"]) for one in records]
    assert all((one["service.name"], one["nomad.group"], one["meta.team"]) == ("j", "g", 'a"]') for one in records)
    assert not any(name == "quiet" for name, _, _ in found)
    wanted = [("stdout", "one"), ("stderr", "two"), ("events", "Terminated: Exit Code: 0")]
    return all(found.count((name, *line)) == 1 for name in ("process", "container") for line in wanted)


def of_rsyslog(name: str) -> list[dict[str, str]]:
    lines = [line.split("\t") for line in Path(name).read_text().splitlines()]
    return [json.loads(labels)["drover@32473"] | {"text": text} for labels, text in lines]


with tempfile.TemporaryDirectory() as home, ExitStack() as stack:

    def start(*words: str) -> None:
        stack.callback(stack.enter_context(subprocess.Popen(words, stdout=subprocess.DEVNULL)).terminate)

    os.chdir(home)
    sh(f"{DROVER} tls ca create && {DROVER} tls cert create -server")
    sh(f"tar -c -h -C / bin/busybox | docker import - {IMAGE}")
    stack.callback(sh, f"docker rmi -f {IMAGE} 2>&1 || true")
    ca, cert, key = (
        f"{home}/{name}.pem" for name in ("nomad-agent-ca", "global-server-nomad", "global-server-nomad-key")
    )
    http, tls = ThreadingHTTPServer(("127.0.0.1", 0), Http), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(cert, key)
    http.socket = tls.wrap_socket(http.socket, server_side=True)
    threading.Thread(target=http.serve_forever, daemon=True).start()
    rpc = grpc.server(ThreadPoolExecutor())
    service.add_LogsServiceServicer_to_server(Grpc(), rpc)
    pair = (Path(key).read_bytes(), Path(cert).read_bytes())
    rpc_port = rpc.add_secure_port("127.0.0.1:0", grpc.ssl_server_credentials([pair]))
    rpc.start()
    plain, secure, api = free(), free(), free()
    common, token = {"meta_keys": ["team"], "ca_file": ca}, {"headers": {"Authorization": "Bearer secret"}}
    sinks = {
        "http": common | token | {"protocol": "otlp-http", "address": f"https://127.0.0.1:{http.server_port}"},
        "grpc": common | token | {"protocol": "otlp-grpc", "address": f"https://127.0.0.1:{rpc_port}"},
        "plain": common | {"protocol": "syslog", "address": f"tcp://127.0.0.1:{plain}", "ca_file": ""},
        "secure": common | {"protocol": "syslog", "address": f"tls://127.0.0.1:{secure}"},
    }
    sinks["grpc"]["compression"] = "gzip"
    sinks["plain"]["framing"] = "newline"
    ports = {"http": api, "rpc": free(), "serf": free()}
    Path("agent.json").write_text(json.dumps({"client": {"log_sink": sinks}, "ports": ports}))
    start(DROVER, "agent", "-dev", "-log-level=error", "-config", "agent.json")
    group = {"Name": "g", "Tasks": [task("process"), task("container", image=IMAGE), task("quiet", ship=False)]}
    Path("job.json").write_text(
        json.dumps({"ID": "j", "Type": "batch", "Meta": {"team": 'a"]'}, "TaskGroups": [group]})
    )
    os.environ["NOMAD_ADDR"] = f"http://127.0.0.1:{api}"
    eventually("the job", lambda: sh(f"{DROVER} job run -detach -json job.json 2>/dev/null || true"))
    eventually("both OTLP receivers", lambda: all(map(is_whole, seen.values())))

    # rsyslog has been away so far. The files wait for it, although the servers have forgotten the allocation.
    sh(f"{DROVER} job stop -purge -detach j && {DROVER} system gc")
    eventually("attention", lambda: "cannot send" in sh(f"{DROVER} operator attention || true"), 180)
    Path("rsyslog.conf").write_text(f"""
        global(DefaultNetstreamDriverCAFile="{ca}" DefaultNetstreamDriverCertFile="{cert}"
               DefaultNetstreamDriverKeyFile="{key}")
        module(load="imptcp") module(load="mmpstrucdata")
        module(load="imtcp" StreamDriver.Name="ossl" StreamDriver.Mode="1" StreamDriver.AuthMode="anon")
        input(type="imptcp" address="127.0.0.1" port="{plain}") input(type="imtcp" address="127.0.0.1" port="{secure}")
        template(name="line" type="string" string="%$!rfc5424-sd%\\t%msg%\\n")
        template(name="file" type="string" string="{home}/%inputname%")
        action(type="mmpstrucdata") action(type="omfile" dynaFile="file" template="line")
    """)
    start("rsyslogd", "-n", "-iNONE", "-f", f"{home}/rsyslog.conf")
    eventually("rsyslog", lambda: all(is_whole(of_rsyslog(name)) for name in ("imptcp", "imtcp")))
    print("ok")
