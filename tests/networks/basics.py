"""Verdicts, shell commands and waiting."""

import base64
import os
import subprocess
import threading
import time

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
    end = now() + seconds
    while True:
        try:
            found = test()
            if found:
                return found
        except (OSError, Setup, LookupError, TypeError, ValueError):
            pass
        if now() > end:
            return None
        sleep(0.25)


def noise(size):
    return base64.b64encode(os.urandom(size * 3 // 4)).decode()


def spawn(work):
    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    return thread
