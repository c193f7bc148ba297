"""Each module of this folder declares its steps when it is imported."""

import importlib
import pkgutil

from step import STEPS

__all__ = ["STEPS"]

for module in pkgutil.iter_modules(__path__):
    importlib.import_module(f"{__name__}.{module.name}")
