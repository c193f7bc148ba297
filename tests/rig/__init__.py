"""What the tests' Python scripts share: the runner of cases, waits, programs in the background, requests, and agents.

A folder whose scripts use the package holds a link to it, made with `ln -s ../rig tests/FOLDER/rig`. Python searches a
script's own folder, so `from rig.wait import eventually` then works from any directory. Only the standard library is
needed.
"""

from .runner import CleanUp, Failure, Skipped, main

__all__ = ["CleanUp", "Failure", "Skipped", "main"]
