"""Declares steps. A chore is a function. An accident is a generator, which causes it, yields, and removes the cause."""

from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum
from typing import Any


class Place(Enum):
    """What a step touches. One that touches a single machine gets it as its second argument, and needs no server."""

    CLUSTER = "cluster"
    DATABASE_HOST = "database"
    WEB_HOST = "web"
    OUTSIDE = "outside"


@dataclass(frozen=True)
class Step:
    name: str
    act: Callable[..., Any]
    is_chore: bool
    place: Place = Place.CLUSTER
    # The job or host name that the operator may be pointed to, beside the step's machine.
    job: str = "shop"
    drivers: tuple[str, ...] = ("docker", "exec")
    # A planted fault tests the judge, and must break this rule.
    breaks: str = ""


STEPS: dict[str, Step] = {}


def declare(is_chore: bool, places: tuple[Place, ...], details: dict[str, Any]) -> Callable[[Callable[..., Any]], None]:
    def register(act: Callable[..., Any]) -> None:
        for place in places or (Place.CLUSTER,):
            name = f"{act.__name__}@{place.value}" if len(places) > 1 else act.__name__
            STEPS[name] = Step(name, act, is_chore, place, **details)

    return register


def chore(*places: Place, **details: Any) -> Callable[[Callable[..., Any]], None]:
    return declare(True, places, details)


def accident(*places: Place, **details: Any) -> Callable[[Callable[..., Any]], None]:
    return declare(False, places, details)


def can_overlap(first: Step, second: Step) -> bool:
    """Whether the second step can be done while the first lasts."""
    if first.is_chore or first.place == second.place:
        return False
    if first.place == Place.OUTSIDE:
        return True
    return not second.is_chore and Place.CLUSTER not in (first.place, second.place)
