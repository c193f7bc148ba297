"""Verdicts, shell commands and waiting."""

import base64
import os
import subprocess
import threading
import time

from rig.wait import within

now, sleep = time.monotonic, time.sleep


class Wrong(Exception):
    """The product did not do what is right."""


class Setup(Exception):
    """The case did not get as far as its question."""


def sh(line, text=None):
    done = subprocess.run(
        ["bash", "-ec", line], input=text, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
    )
    if done.returncode:
        raise Setup("%s: %s" % (line[:80], done.stdout.strip()))
    return done.stdout


def soon(test, seconds):
    """The first true result, or None. These errors come from a server that does not answer yet, or not in full."""
    return within(seconds, test, (OSError, Setup, LookupError, TypeError, ValueError))


def noise(size):
    return base64.b64encode(os.urandom(size * 3 // 4)).decode()


def spawn(work):
    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    return thread
