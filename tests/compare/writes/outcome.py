"""Sends one request on fresh objects to one program, and gathers its response and the state in all places."""

import json
import re
import urllib.parse
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from difference import NUMBERS, masked_text
from pair import filled
from rig.api import Answer, Api
from rig.wait import Late, within

from .regions import HOME, PLACES, Place, Regions, Site
from .table import TOKEN, Fields, Stock

# The values that are not empty, by their paths, such as `west/other.versions.0.Stable`.
Outcome = dict[str, Any]
# The only path of an outcome whose request could not be sent.
NO_OBJECTS = "no objects"
LATE_SECONDS = 10


@dataclass(frozen=True)
class Request:
    """`fields` is JSON, so that trials with the same baseline can share it as a key."""

    route: str
    fields: str
    stock: Stock
    aim: Place
    times: int


def outcome_of(request: Request, regions: Regions, name: str) -> Outcome:
    stock = request.stock
    aim = request.aim if stock.namespaced else request.aim._replace(namespace=HOME.namespace)
    places = [aim] if stock.by_id else [one for one in PLACES if stock.namespaced or one.namespace == HOME.namespace]
    sites = {place: Site(regions.agents[place.region], place, name) for place in places}

    def state() -> dict[str, Any]:
        return {"/".join(place): stock.look(site) for place, site in sites.items()}

    try:
        for site in sites.values():
            stock.make(site)
        before = state() if stock.late else None
        own = {"name": name, "root": regions.home.token, "writer": regions.writer, **sites[aim].made}
        for _ in range(request.times):
            answer = send(regions.home, request.route, filled(json.loads(request.fields), own), own)
        if stock.late and answer.status == 200:
            within(LATE_SECONDS, lambda: state() != before)
        response = answer.body if 200 <= answer.status < 300 else refusal(answer)
        return dict(flat("", {"status": answer.status, "response": response, **state()}, name))
    except (OSError, Late) as error:
        return {NO_OBJECTS: str(error)}
    finally:
        for site in sites.values():
            stock.clear(site)


def send(agent: Api, route: str, fields: Fields, own: Fields) -> Answer:
    """A part of the path such as `{alloc}` is the stock's value of that name, or else the trial's name."""
    method, path = route.split()
    path = re.sub(r"\{(\w+)\}", lambda part: str(own.get(part[1], own["name"])), path)
    query = urllib.parse.urlencode({key[1:]: value for key, value in fields.items() if key[0] == "?"})
    body = {key: value for key, value in fields.items() if key[0] != "?" and key != TOKEN}
    caller = Api(agent.address, fields.get(TOKEN, agent.token))
    return caller.ask(method, f"{path}?{query}", body if body or method != "DELETE" else None)


def refusal(answer: Answer) -> Any:
    """Nomad marks an error that has passed another server."""
    return answer.text.replace("rpc error: ", "").strip() if isinstance(answer.body, str) else answer.body


def flat(path: str, value: Any, name: str) -> Iterator[tuple[str, Any]]:
    """Leaves out indexes and times, which differ from request to request, and empty values, which Nomad often omits."""
    if isinstance(value, dict | list):
        for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
            if not (NUMBERS.fullmatch(str(key)) or key == "Hash"):
                yield from flat(f"{path}.{key}".replace(name, "<name>").lstrip("."), inner, name)
    elif value:
        yield path, masked_text(value.replace(name, "<name>")) if isinstance(value, str) else value
