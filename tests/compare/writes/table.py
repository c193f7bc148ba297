"""The types of the tables, and the trials that every route gets."""

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from .regions import FAR, HOME, Place, Site

# A key with `?` before it is a query parameter, and `TOKEN` is that header. Every other key is a field of the body.
Fields = Mapping[str, Any]
TOKEN = "X-Nomad-Token"
# A label names a field without its value if that is longer.
LONGEST_VALUE = 40


@dataclass(frozen=True)
class Stock:
    """The objects that a route acts on. `make` creates them in one place, and `look` shows what a write can change."""

    make: Callable[[Site], object] = lambda _: None
    look: Callable[[Site], Any] = lambda _: None
    clear: Callable[[Site], object] = lambda _: None
    # False for objects of a whole region.
    namespaced: bool = True
    # A request names them by an id, so they are made only in the place at which the trial aims.
    by_id: bool = False
    # They need the schedulers, which are otherwise paused.
    scheduled: bool = False
    # A region has only one of them, so no other trial may run at the same time.
    single: bool = False
    # The effect of a write shows only some time after its response.
    late: bool = False


@dataclass(frozen=True)
class Trial:
    """Two requests that differ by `varied`. Both have the fields of their route, and those of `beside`."""

    varied: Fields
    beside: Fields = field(default_factory=dict)
    stock: Stock | None = None
    aim: Place = HOME
    times: int = 1
    # False if both programs may ignore the field. Otherwise a trial without any effect is a fault of the table.
    must_change: bool = True
    # The same fields in the query. Where only Drover reads them from the body, the two must have one outcome.
    in_query: Fields | None = None

    @property
    def label(self) -> str:
        def words(fields: Fields) -> str:
            texts = {key: value if isinstance(value, str) else json.dumps(value) for key, value in fields.items()}
            return " ".join(f"{key}={text}" if len(text) <= LONGEST_VALUE else key for key, text in texts.items())

        return words(self.varied) + (f" beside {words(self.beside)}" if self.beside else "")


@dataclass(frozen=True)
class Route:
    """`name` is the method and the path as OpenAPI has it. `excused` has the reasons for fields without a trial."""

    name: str
    stock: Stock
    fields: Fields = field(default_factory=dict)
    own_trials: Sequence[Trial] = ()
    excused: Mapping[str, str] = field(default_factory=dict)

    @property
    def trials(self) -> list[Trial]:
        """The first trial varies nothing, and so compares the plain request."""
        return [Trial({}, must_change=False), *self.own_trials, *address_trials()]


def each(varied: Fields, beside: Fields | None = None, stock: Stock | None = None) -> list[Trial]:
    """One trial for each of the fields."""
    return [Trial({key: value}, beside or {}, stock) for key, value in varied.items()]


def address_trials() -> Iterator[Trial]:
    """The namespace, the region and the idempotency token: in the query, in the body, and in both."""
    for key in ("Namespace", "Region"):
        query = f"?{key.lower()}"
        near, far = getattr(HOME, key.lower()), getattr(FAR, key.lower())
        aim = HOME._replace(**{key.lower(): far})
        yield Trial({query: far}, aim=aim, must_change=False)
        yield Trial({key: far}, aim=aim, must_change=False, in_query={query: far})
        yield Trial({query: far, key: near}, aim=aim, must_change=False)
        yield Trial({query: near, key: far}, must_change=False)
    far_query = {"?namespace": FAR.namespace, "?region": FAR.region}
    yield Trial({"Namespace": FAR.namespace, "Region": FAR.region}, aim=FAR, must_change=False, in_query=far_query)
    # An unknown region shows whether the field is read even if a write leaves no trace.
    yield Trial({"?region": "nowhere"}, must_change=False)
    yield Trial({"Region": "nowhere"}, must_change=False, in_query={"?region": "nowhere"})
    in_query, in_body = {"?idempotency_token": "a"}, {"IdempotencyToken": "b"}
    for varied in (in_query, in_body, in_query | in_body):
        yield Trial(varied, times=2, must_change=False)
