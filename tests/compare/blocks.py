"""The blocks of a job, with usual and odd values for each field.

A key is `NameInJSON name_in_hcl`; the second is left out where it follows from the first. A `!` in front marks a field
that a block always has, and the name `-` its label. A field is a pair of usual and odd values. An inner block is its
table, its chance, and how JSON holds it: as one object, in a list, or in a map by name.
"""


class Seconds(float):
    """A duration: nanoseconds in JSON, a text in HCL."""


def number(*usual):
    return usual, (0, -1, 1, 101, 70000)


def time(*usual):
    return tuple(map(Seconds, usual)), tuple(map(Seconds, (0, -1, 0.5, 1, 7200)))


def word(*usual, odd=()):
    return usual, ("", "Odd one", *odd)


FLAG = (True, False), (True,)
OFF = (False,), (True,)
MAP = ({"a": "1"}, {"team": "x", "b_c": ""}), ({},)
WEIGHT = (25, 100), (0, -50, 101)
TARGET = word("${attr.kernel.name}", "${meta.rack}", "${node.class}")
OPERATORS = ("version", "semver", "is_set", "distinct_hosts", "distinct_property", "set_contains_any")
CONSTRAINT = {
    "!LTarget attribute": TARGET, "!RTarget value": word("linux", "2", odd=["("]),
    "!Operand operator": word("=", "!=", ">", "regexp", "set_contains", odd=OPERATORS),
}
AFFINITY = {**CONSTRAINT, "Weight": WEIGHT}
SHARE = {"!Value -": word("a", "b"), "!Percent": ((30, 50), (0, 101))}
SPREAD = {"!Attribute": TARGET, "Weight": WEIGHT, "SpreadTarget target": (SHARE, 0.5, list)}
MIGRATE = {
    "MaxParallel": number(1, 2), "HealthCheck": word("checks", "task_states", odd=["manual"]),
    "MinHealthyTime": time(1, 20), "HealthyDeadline": time(60, 200),
}
UPDATE = {
    **MIGRATE, "ProgressDeadline": time(400, 900), "Stagger": time(5), "Canary": number(0, 1), "AutoRevert": FLAG,
    "AutoPromote": OFF,
}
RESTART = {
    "Attempts": number(1, 3), "Interval": time(300, 3600), "Delay": time(2, 20), "Mode": word("fail", "delay"),
    "RenderTemplates": FLAG,
}
RESCHEDULE = {
    "Attempts": number(0, 2), "!Interval": time(3600), "Delay": time(5, 30), "!MaxDelay": time(120), "!Unlimited": OFF,
    "DelayFunction": word("constant", "exponential", "fibonacci"),
}
CHECK_RESTART = {"Limit": number(3), "Grace": time(10), "IgnoreWarnings": OFF}
CHECK = {
    "Name": word("alive"), "!Type": word("http", "tcp", odd=["grpc", "script"]), "!Path": word("/health"),
    "!Interval": time(10), "!Timeout": time(2), "Method": word("GET"), "Protocol": word("http"),
    "OnUpdate": word("require_healthy", odd=["ignore", "ignore_warnings"]), "SuccessBeforePassing": number(0),
    "FailuresBeforeCritical": number(0), "CheckRestart": (CHECK_RESTART, 0.2, None),
}
SERVICE = {
    "Name": word("web", "${JOB}-db"), "!Provider": (("nomad",), ("consul", "other")), "!PortLabel port": word("http", "80"),
    "Tags": ((["a", "b"],), ([], [""])), "AddressMode": word("auto", "host", odd=["driver", "alloc"]), "Meta": MAP,
    "Checks check": (CHECK, 0.5, list), "CheckRestart": (CHECK_RESTART, 0.1, None),
}
NETWORK = {
    "Mode": word("host", "bridge", odd=["none", "cni/x"]), "MBits mbits": number(0),
    "DynamicPorts port": ({"!Label -": word("http"), "To": number(80)}, 0.8, list),
    "ReservedPorts port": ({"!Label -": word("db", odd=["http"]), "!Value static": number(8080)}, 0.4, list),
    "DNS dns": ({"Servers": ((["127.0.0.1"],), ([],))}, 0.1, None),
}
TEMPLATE = {
    "!EmbeddedTmpl data": word("a=1"), "!DestPath destination": word("local/a", "secrets/b", odd=["../../x"]),
    "ChangeMode": word("noop", "restart", odd=["signal", "script"]), "ChangeSignal": word("SIGHUP", "sigusr1"),
    "Splay": time(1), "Perms": word("600", odd=["999"]), "Envvars env": FLAG, "Uid": number(1000),
    "Wait": ({"!Min": time(2), "!Max": time(9)}, 0.2, None),
}
ARTIFACT = {
    "!GetterSource source": word("http://127.0.0.1/a.tgz"), "GetterMode mode": word("any", "file", "dir"),
    "RelativeDest destination": word("local/x", odd=["../../x"]), "Chown": FLAG,
}
IDENTITY = {
    "!Name": word("one", "default"), "Audience aud": ((["a"],), ([], ["a", "b"])), "Env": FLAG, "File": FLAG,
    "TTL ttl": time(3600), "ChangeMode": word("noop", "restart", odd=["signal"]),
}
RESOURCES = {
    "CPU cpu": number(50, 500), "MemoryMB memory": number(32, 256), "MemoryMaxMB memory_max": number(0, 512),
    "Cores": number(0), "SecretsMB secrets": number(2), "DiskMB disk": number(0),
    "Devices device": ({"!Name -": word("gpu"), "Count": ((1, 2), (0,))}, 0.05, list),
}
LOGS = {"MaxFiles": number(2), "MaxFileSizeMB max_file_size": number(5), "Disabled": FLAG}
PLACED = {"Constraints constraint": (CONSTRAINT, 0.12, list), "Affinities affinity": (AFFINITY, 0.07, list)}
TASK = {
    "!Name -": word("t", "u", "v", "w", odd=["a/b", "alloc"]), "!Driver": word("raw_exec", "exec"), "User": word("app"),
    "!Config": (({"command": "/bin/true"}, {"command": "/bin/sleep", "args": ["1"]}), ({},)), "Env": MAP, "Meta": MAP,
    "KillTimeout": time(1, 20), "KillSignal": word("SIGTERM"), "ShutdownDelay": time(1), "Leader": OFF, **PLACED,
    "Resources": (RESOURCES, 0.4, None), "LogConfig logs": (LOGS, 0.12, None),
    "RestartPolicy restart": (RESTART, 0.1, None), "Templates template": (TEMPLATE, 0.15, list),
    "Artifacts artifact": (ARTIFACT, 0.1, list), "Services service": (SERVICE, 0.04, list),
    "Identities identity": (IDENTITY, 0.06, list), "DispatchPayload": ({"File": word("in")}, 0.04, None),
    "Lifecycle": ({"!Hook": word("prestart", "poststart", "poststop"), "Sidecar": OFF}, 0.04, None),
    "Actions action": ({"!Name -": word("look"), "!Command": word("/bin/ls")}, 0.05, list),
    "VolumeMounts volume_mount": ({"!Volume": word("data"), "!Destination": word("/d"), "ReadOnly": FLAG}, 0.02, list),
}
VOLUME = {"!Name -": word("data"), "!Type": word("host", odd=["csi"]), "!Source": word("s"), "ReadOnly": FLAG, "PerAlloc": OFF}
DISCONNECT = {"LostAfter": time(60), "Replace": FLAG, "Reconcile": word("keep_original", "best_score")}
GROUP = {
    "!Name -": word("g", "h", "i", "j"), "Count": ((1, 1, 3), (0, -1, 70000)), "Meta": MAP, "ShutdownDelay": time(2),
    **PLACED, "Spreads spread": (SPREAD, 0.07, list), "Update": (UPDATE, 0.15, None), "Migrate": (MIGRATE, 0.07, None),
    "RestartPolicy restart": (RESTART, 0.2, None), "ReschedulePolicy reschedule": (RESCHEDULE, 0.15, None),
    "EphemeralDisk": ({"SizeMB size": number(200), "Sticky": FLAG, "Migrate": FLAG}, 0.12, None),
    "Scaling": ({"Min": ((0, 1), (-1, 7)), "!Max": number(5), "Enabled": FLAG}, 0.15, None),
    "Networks network": (NETWORK, 0.25, list), "Services service": (SERVICE, 0.1, list),
    "Volumes volume": (VOLUME, 0.08, dict), "Disconnect": (DISCONNECT, 0.07, None), "Tasks task": (TASK, 0.99, list),
}
PERIODIC = {
    "!Specs crons": ((["0 3 29 2 *"],), ([], ["odd"])), "ProhibitOverlap": FLAG, "Enabled": FLAG,
    "TimeZone": word("UTC", "Europe/Berlin"),
}
PARAMETERIZED = {
    "Payload": word("optional", "required", "forbidden"), "MetaRequired": ((["a"],), ([], ["b"])),
    "MetaOptional": ((["b"],), ([], ["a"])),
}
JOB = {
    "Name": word("named"), "Priority": number(20, 80), "AllAtOnce": FLAG, "Meta": MAP, "NodePool": word("default", "all"),
    "Datacenters": ((["dc1"], ["a", "b*"]), ([], [""])), **PLACED, "Spreads spread": (SPREAD, 0.05, list),
    "Update": (UPDATE, 0.15, None), "Migrate": (MIGRATE, 0.04, None), "Reschedule": (RESCHEDULE, 0.05, None),
    "Periodic": (PERIODIC, 0.15, None), "ParameterizedJob parameterized": (PARAMETERIZED, 0.15, None),
    "UI ui": ({"Description": word("about")}, 0.04, None), "TaskGroups group": (GROUP, 0.99, list),
}
