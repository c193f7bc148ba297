"""Rebuilds lists from the event stream, and compares them with those of the server."""

import http.client
import json
import queue
import threading

from rig.wait import PATIENCE_SECONDS, within

# For each topic, its list and the name of its object in a payload.
TOPICS = {
    "Allocation": ("/v1/allocations?", "Allocation"),
    "Deployment": ("/v1/deployments?", "Deployment"),
    "HostVolume": ("/v1/volumes?type=host", "Volume"),
    "Job": ("/v1/jobs?", "Job"),
    "Node": ("/v1/nodes?", "Node"),
    "NodePool": ("/v1/node/pools?", "NodePool"),
    "Variable": ("/v1/vars?", "Metadata"),
}
# The writes cause these on any machine.
TYPES = """AllocationUpdated AllocationUpdateDesiredStatus DeploymentAllocHealth DeploymentPromotion
    EvaluationUpdated HostVolumeRegistered JobDeregistered JobRegistered NodeDeregistration NodeDrain NodePoolDeleted
    NodePoolUpserted NodeRegistration PlanResult VariableUpdated"""
# A list has these in a shorter form than the object.
SHORTENED = {"ParameterizedJob", "Periodic", "Attributes", "NodeResources", "ReservedResources", "AllocatedResources"}


def name(listed):
    return listed.get("Namespace", ""), listed.get("ID") or listed.get("Path") or listed["Name"]


class Mirror:
    def __init__(self, client):
        self.client, self.events, self.types = client, queue.SimpleQueue(), set()
        connection = http.client.HTTPConnection(client.address.removeprefix("http://"))
        connection.request("GET", "/v1/event/stream?namespace=*&index=1", headers={"X-Nomad-Token": client.token})
        threading.Thread(target=self.listen, args=[connection.getresponse()], daemon=True).start()
        self.lists = {topic: self.listed(topic) for topic in TOPICS}

    def listen(self, stream):
        for line in stream:
            for event in json.loads(line).get("Events", []):
                self.events.put(event)

    def listed(self, topic):
        return {name(one): one for one in self.client.get(TOPICS[topic][0] + "&namespace=*")}

    def follow(self):
        while not self.events.empty():
            event = self.events.get()
            self.types.add(event["Type"])
            if event["Topic"] in self.lists:
                mine, whole = self.lists[event["Topic"]], event["Payload"][TOPICS[event["Topic"]][1]]
                if "CreateIndex" not in whole or "Items" in whole:
                    self.client.fault(f"{event['Type']}: the payload is not the object", whole)
                mine[name(whole)] = whole
                if event["Payload"].get("Deleted"):
                    del mine[name(whole)]

    def differences(self, topic):
        theirs, mine = self.listed(topic), self.lists[topic]
        self.follow()
        return sorted(theirs.keys() ^ mine.keys()) or [
            (key, field, value, mine[key][field])
            for key, listed in theirs.items()
            for field, value in listed.items()
            if field not in SHORTENED and mine[key].get(field, value) != value
        ]

    def compare(self, write):
        for topic in list(self.lists):
            if not within(PATIENCE_SECONDS, lambda topic=topic: not self.differences(topic)):
                self.client.fault(f"{topic}: the events do not give the list", f"{write}: {self.differences(topic)}")
                del self.lists[topic]

    def has_all_types(self):
        self.follow()
        return self.types >= set(TYPES.split())

    def check_types(self):
        within(PATIENCE_SECONDS, self.has_all_types)
        for missing in set(TYPES.split()) - self.types:
            self.client.fault(f"no event has the type {missing}", "")
