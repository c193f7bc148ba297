"""Chooses few shapes for the site's guide, in which each value of a list meets each value of the other two."""

import itertools
from collections.abc import Sequence
from dataclasses import astuple

from rig.shape import SHAPES, Shape


def choose() -> list[tuple[Shape, int]]:
    """Each shape with its number of machines. A pair that can work is on a shape that runs the whole guide."""
    working = cover([shape for shape in SHAPES if shape.has_docker and shape.addresses != "ipv6"], [])
    refusing = cover(SHAPES, working)
    # Without a private address, the site needs a single machine. Three must be refused, whatever else is right.
    runs = [(shape, 1 if shape.addresses == "public" else 3) for shape in working]
    return [*runs, (Shape("public", engine="docker"), 3), *((shape, 3) for shape in refusing)]


def cover(shapes: Sequence[Shape], earlier: Sequence[Shape]) -> list[Shape]:
    """Takes the shape with the most new pairs, until these and the earlier ones have all pairs of `shapes`."""
    missing = set().union(*map(pairs_of, shapes)).difference(*map(pairs_of, earlier))
    chosen = []
    while missing:
        chosen.append(max(shapes, key=lambda shape: len(pairs_of(shape) & missing)))
        missing -= pairs_of(chosen[-1])
    return chosen


def pairs_of(shape: Shape) -> set[tuple[str, str]]:
    return set(itertools.combinations(astuple(shape), 2))
