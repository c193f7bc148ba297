"""Sends one step to both agents and hands the two answers to the tally."""

import json
import time
import urllib.parse
from collections.abc import Mapping
from typing import Any

from rig.wait import within


class Diverged(Exception):
    """One agent took a write that the other refused. Later steps of the episode would only repeat that."""


def filled(value: Any, own: Mapping[str, Any]) -> Any:
    """The value with each `@name@` replaced by `own[name]`, which keeps its type if it is a whole text."""
    text = json.dumps(value)
    for name, one in own.items():
        text = text.replace(f'"@{name}@"', json.dumps(one)).replace(f"@{name}@", str(one))
    return json.loads(text)


class Pair:
    """One episode: its random numbers, its namespace, and Nomad's agent beside Drover's."""

    def __init__(self, agents, programs, tally, random, number, pause):
        self.agents, self.programs, self.tally, self.random = agents, programs, tally, random
        self.number, self.pause, self.namespace = number, pause, f"n{number}"
        self.own = [{}, {}]
        self.prepare("PUT", "/v1/namespace", {"Name": self.namespace})

    def pick(self, *values):
        return self.random.choice(values)

    def some(self, chance=0.3, **choices):
        """Each key with that chance, and with one of its values."""
        return {key: self.random.choice(values) for key, values in choices.items() if self.random.random() < chance}

    def learn(self, name, path, find):
        """Makes `@name@` stand for a value that each agent has made up itself, such as an id."""
        for own, agent in zip(self.own, self.agents, strict=True):
            try:
                own[name] = find(agent.get(self.target(path, {})))
            except (LookupError, TypeError):
                own[name] = 0

    def target(self, path, query):
        return path + "?" + urllib.parse.urlencode({"namespace": self.namespace, **query}, safe="@")

    def prepare(self, method, path, body=None):
        """A request that is not compared."""
        for agent in self.agents:
            agent.ask(method, self.target(path, {}), body)
        self.settle()

    def ask(self, method, route, name="", body=None, **query):
        """Compares a request, and returns Nomad's answer. `name` takes the place of `{}` in the route."""
        step = [method, self.target(route.format(name), query), body]
        answers = [agent.answer(*filled(step, self.own[side])) for side, agent in enumerate(self.agents)]
        for own, answer in zip(self.own, answers, strict=True):
            own["next"] = urllib.parse.quote(answer["next"] or "")
        self.tally.note("requests", f"{method} {route}", self.number, step, *answers)
        reads = method == "GET" or any(word in route for word in ("validate", "parse", "plan", "search"))
        return self.after(answers, 200, not reads)

    def run(self, command, *words, stdin="", writes=False):
        """Compares a command line, and returns what Nomad's did."""
        step = [*command.split(), *(part for word in words for part in ([word] if isinstance(word, str) else word))]
        answers = [
            agent.run(program, [str(word) for word in filled(step, self.own[side])], self.namespace, stdin)
            for side, (agent, program) in enumerate(zip(self.agents, self.programs, strict=True))
        ]
        kind = "nomad command lines" if self.programs[0] == self.programs[1] else "drover command lines"
        self.tally.note(kind, command, self.number, [step, stdin], *answers)
        return self.after(answers, 0, writes)

    def end_if_tag_is_inherited(self, name):
        """Nomad copies a tag to the version that a new count or a stop makes. Later steps would only repeat that."""
        answers = []
        for agent in self.agents:
            versions = (agent.get(self.target(f"/v1/job/{name}/versions", {})) or {}).get("Versions") or [{}]
            newest, *older = [(one.get("VersionTag") or {}).get("Name") for one in versions]
            answers.append({"status": 200, "body": {"newest": newest, "older": older}})
        if answers[0]["body"]["newest"] in filter(None, answers[0]["body"]["older"]):
            self.tally.note("requests", "tags of versions", self.number, name, *answers)
            raise Diverged

    def flags(self, *flags):
        return [flag for flag in flags if self.random.random() < 0.25]

    def after(self, answers, good, wrote):
        time.sleep(self.pause)
        if wrote:
            self.settle()
            if (answers[0]["status"] == good) != (answers[1]["status"] == good):
                raise Diverged
        return answers[0]

    def wait(self, path, condition, seconds=20):
        for agent in self.agents:
            within(seconds, lambda agent=agent: condition(agent.get(self.target(path, {}))))

    def settle(self):
        """Waits for the schedulers: no evaluation is due, and no job has two that are blocked."""

        def quiet(evals):
            blocked = [one["JobID"] for one in evals if one["Status"] == "blocked"]
            due = any(one["Status"] == "pending" and not one.get("WaitUntil") for one in evals)
            return not due and len(blocked) == len(set(blocked))

        self.wait("/v1/evaluations", quiet, 1)

    def clear(self):
        quote = urllib.parse.quote
        for agent in self.agents:
            for job in agent.get("/v1/jobs?namespace=*"):
                agent.ask("DELETE", f"/v1/job/{quote(job['ID'])}?purge=true&namespace={job['Namespace']}")
            for variable in agent.get("/v1/vars?namespace=*"):
                agent.ask("DELETE", f"/v1/var/{quote(variable['Path'])}?namespace={variable['Namespace']}")
        self.settle()
        self.wait("/v1/allocations", lambda allocs: all(one["ClientStatus"] != "running" for one in allocs))
        for agent in self.agents:
            if agent.client or self.number % 20 == 0:
                agent.ask("PUT", "/v1/system/gc")
            for plural, singular in (("namespaces", "namespace"), ("node/pools", "node/pool")):
                for name in {one["Name"] for one in agent.get(f"/v1/{plural}")} - {"default", "all"}:
                    agent.ask("DELETE", f"/v1/{singular}/{quote(name)}")
