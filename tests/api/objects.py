"""The smallest valid body of each kind of object."""

MODES = {"AccessMode": "single-node-writer", "AttachmentMode": "file-system"}
SHARED = MODES | {"AccessMode": "single-node-multi-writer"}


def job(name, kind="service", datacenter="dc1", group=(), task=(), **more):
    task = {
        "Name": "main",
        "Driver": "raw_exec",
        "Config": {"command": "/bin/sleep", "args": ["600"]},
        "Resources": {"CPU": 1, "MemoryMB": 16},
        "LogConfig": {"MaxFiles": 1, "MaxFileSizeMB": 1},
        **dict(task),
    }
    group = {"Name": "g", "Count": 1, "EphemeralDisk": {"SizeMB": 10}, "Tasks": [task], **dict(group)}
    return {"ID": name, "Type": kind, "Datacenters": [datacenter], "TaskGroups": [group], **more}


def host_volume(name):
    return {"Name": name, "PluginID": "mkdir", "RequestedCapabilities": [SHARED]}


def csi_volume(name):
    return {"ID": name, "Name": name, "PluginID": "team", "RequestedCapabilities": [MODES]}


def acl_policy(name):
    return {"Name": name, "Rules": 'node { policy = "read" }'}


def sentinel_policy(name):
    return {"Name": name, "Scope": "submit-job", "EnforcementLevel": "advisory", "Policy": "main = true"}


def auth_method(name):
    # No test logs in, so the agent never asks this address.
    config = {"JWKSURL": "http://127.0.0.1:1/keys"}
    return {"Name": name, "Type": "JWT", "TokenLocality": "local", "MaxTokenTTL": "1h0m0s", "Config": config}


def binding_rule(method):
    return {"AuthMethod": method, "BindType": "policy", "BindName": "team"}
